-- Ends the game in order once its lease is gone, or has not been renewed for long. Without a supervisor nothing enforces
-- its quota, and no user can stop it.
local lease = minetest.get_worldpath() .. "/charter/lease"
local seconds_max = tonumber(minetest.settings:get("charter_unsupervised_seconds"))
local last_renewal
local since_renewal = 0
local since_look = 0

-- It counts the game's own time, so neither a pause for a backup nor a change of the clock ends it.
minetest.register_globalstep(function(seconds)
	since_look = since_look + seconds
	if since_look < 1 then
		return
	end
	local file = io.open(lease)
	local renewal = file and file:read("*a")
	if file then
		file:close()
	end
	since_renewal = renewal == last_renewal and since_renewal + since_look or 0
	last_renewal = renewal
	since_look = 0
	if not renewal or since_renewal > seconds_max then
		minetest.log("action", "The game ends, because it has no supervisor.")
		minetest.request_shutdown()
	end
end)

-- Runs the chat commands that the module leaves in a file of the world. The game has no console without a terminal.
local operator = minetest.settings:get("name")
local folder = minetest.get_worldpath() .. "/charter/"
-- These have permissions of their own.
local refused = {set = true, shutdown = true}

-- The operator has every privilege, so no player may have that name.
minetest.register_on_prejoinplayer(function(name)
	if name:lower() == operator then
		return "This name is reserved."
	end
end)

local function run(line)
	local name, parameter = line:match("^/?(%S*)%s*(.*)$")
	local command = minetest.registered_chatcommands[name]
	if not command or refused[name] then
		return false, "the console has no such command"
	end
	if not minetest.player_exists(operator) then
		minetest.get_auth_handler().create_auth(operator, "no password matches this")
	end
	local privileges = {}
	for privilege in pairs(minetest.registered_privileges) do
		privileges[privilege] = true
	end
	minetest.set_player_privs(operator, privileges)
	local finished, succeeded, output = pcall(command.func, operator, parameter)
	if not finished then
		return false, "the command failed; it may need a player"
	end
	return succeeded ~= false, minetest.strip_colors(minetest.get_translated_string("en", tostring(output or "")))
end

minetest.register_globalstep(function()
	local file = io.open(folder .. "command")
	if not file then
		return
	end
	local number, line = file:read("*l", "*a")
	file:close()
	os.remove(folder .. "command")
	local succeeded, output = run(line)
	local reply = minetest.write_json({succeeded = succeeded, output = output})
	minetest.safe_file_write(folder .. "reply" .. number, reply .. "\n")
end)

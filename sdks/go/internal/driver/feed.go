package main

import (
	"context"
	"fmt"

	"charter.example/charter"
)

func follow(ctx context.Context, client *charter.Client, c call) (members, error) {
	options := charter.FeedOptions{Type: c.Type, Within: c.Within, StartNow: c.Start == "now", Cursor: c.Cursor}
	feed := client.Feed(ctx, c.Permission, options)
	lines := []string{}
	for count := 0; count < c.Pages && feed.Next(); count++ {
		lines = append(lines, describePage(feed.Page())...)
	}
	return members{"lines": lines, "cursor": feed.Page().Cursor}, feed.Err()
}

func describePage(page charter.FeedPage) (lines []string) {
	if page.Reset {
		lines = append(lines, "reset")
	}
	for _, change := range page.Changes {
		lines = append(lines, describeRows("-", change.Lost, change.Cause)...)
		lines = append(lines, describeRows("+", change.Gained, change.Cause)...)
	}
	if page.Outage != nil {
		lines = append(lines, page.Outage.Code)
	}
	if page.CaughtUp {
		lines = append(lines, "caught_up")
	}
	return lines
}

func describeRows(sign string, rows []charter.FeedRow, cause charter.FeedCause) (lines []string) {
	for _, row := range rows {
		kind := cause.Kind
		if row.Renamed {
			kind = "renamed"
		}
		if row.User != "" {
			lines = append(lines, fmt.Sprintf("%s%s %s:%s %s", sign, row.User, row.Type, row.Object, kind))
		}
	}
	return lines
}

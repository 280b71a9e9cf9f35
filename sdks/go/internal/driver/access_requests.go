package main

import (
	"context"
	"time"

	"charter.example/charter"
)

// The SDK takes zero for an absent duration.
var errInexpressible = &charter.Error{Kind: charter.ErrInvalid, Code: "invalid_argument"}

func durationOf(seconds *float64) (time.Duration, error) {
	if seconds == nil {
		return 0, nil
	}
	if *seconds == 0 {
		return 0, errInexpressible
	}
	return time.Duration(*seconds * float64(time.Second)), nil
}

func requestAccess(ctx context.Context, client *charter.Client, c call) (members, error) {
	duration, err := durationOf(c.Seconds)
	if err != nil {
		return nil, err
	}
	details := charter.NewRequest{Role: c.Role, Permissions: c.Permissions, Duration: duration, Reason: c.Reason}
	return describeRequest(client.RequestAccess(ctx, c.Object, details))
}

func grantRequest(ctx context.Context, client *charter.Client, c call) (members, error) {
	duration, err := durationOf(c.Seconds)
	if err != nil {
		return nil, err
	}
	return describeRequest(client.GrantRequest(ctx, c.ID, charter.GrantTerms{Duration: duration, Reason: c.Reason}))
}

func requestIDs(requests *charter.AccessRequests) ([]string, error) {
	ids := []string{}
	for requests.Next() {
		ids = append(ids, requests.Request().ID)
	}
	return ids, requests.Err()
}

func describeRequest(request *charter.AccessRequest, err error) (members, error) {
	if err != nil {
		return nil, err
	}
	keys := []string{}
	for _, permission := range request.Permissions {
		keys = append(keys, permission.Key)
	}
	described := members{
		"id":          request.ID,
		"state":       request.State,
		"user":        orNull(request.User.ExternalID),
		"reference":   request.Reference,
		"object":      nil,
		"owner":       nil,
		"hidden":      request.Hidden,
		"role":        nil,
		"permissions": keys,
		"seconds":     orNull(request.Seconds),
		"reason":      request.Reason,
		"opened_at":   unixSeconds(request.OpenedAt),
		"lapses_at":   unixSeconds(request.LapsesAt),
		"lapse_cause": orNull(request.LapseCause),
		"answer":      describeAnswer(request.Answer),
		"can_answer":  request.CanAnswer,
	}
	if request.Object != nil {
		described["object"] = request.Object.Type + ":" + request.Object.ExternalID
	}
	if request.Owner != nil {
		described["owner"] = orNull(request.Owner.ExternalID)
	}
	if request.Role != nil {
		described["role"] = request.Role.Slug
	}
	return described, nil
}

func describeAnswer(answer *charter.RequestAnswer) members {
	if answer == nil {
		return nil
	}
	return members{
		"by":           orNull(answer.By.ExternalID),
		"at":           unixSeconds(answer.At),
		"reason":       answer.Reason,
		"grant":        orNull(answer.Grant),
		"grant_active": answer.GrantActive,
		"expires_at":   unixSeconds(answer.ExpiresAt),
	}
}

func unixSeconds(moment time.Time) any {
	if moment.IsZero() {
		return nil
	}
	return moment.Unix()
}

func orNull[T comparable](value T) any {
	var zero T
	if value == zero {
		return nil
	}
	return value
}

package main

import (
	"context"
	"errors"

	"charter.example/charter"
)

var errRead = errors.New("reading has failed, as the case demands")

func compare(ctx context.Context, client *charter.Client, c call) (members, error) {
	options := charter.CompareOptions{
		Container:  c.Container,
		Types:      c.Types,
		Kinds:      c.Kinds,
		Repair:     c.Repair,
		AllowEmpty: c.AllowEmpty,
	}
	comparison, err := client.Compare(ctx, options, func(statement *charter.Statement) error {
		if len(c.Meanwhile) > 0 {
			if _, err := client.Apply(ctx, c.Meanwhile...); err != nil {
				return err
			}
		}
		if err := statement.Add(c.Changes...); err != nil || !c.Fails {
			return err
		}
		return errRead
	})
	differences := []members{}
	for _, difference := range comparison.Differences {
		differences = append(differences, describeDifference(difference))
	}
	return members{"differences": differences, "warnings": append([]string{}, comparison.Warnings...)}, err
}

func describeDifference(difference charter.Difference) members {
	described := members{
		"outcome":      difference.Outcome,
		"change":       difference.Change,
		"changed":      append([]string{}, difference.Changed...),
		"not_repaired": nil,
	}
	if difference.NotRepaired != nil {
		described["not_repaired"] = difference.NotRepaired.Code
	}
	return described
}

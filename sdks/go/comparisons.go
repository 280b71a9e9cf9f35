package charter

import (
	"context"
	"encoding/json"
)

// The server takes 1,000 items in a page, but only 1 MiB.
const statementPageItems = 500

// CompareOptions says what [Client.Compare] compares.
type CompareOptions struct {
	// Container is optional, such as "folder:acme". The default is the application's folder.
	Container string
	// Types are the types of which the statement has all objects, so that any other such object is surplus.
	Types []string
	// Kinds says the same of "user", "group", "member", "role", "grant", "ceiling" and "customer".
	Kinds []string
	// Repair has the server repair each difference. Without it, the comparison changes nothing.
	Repair bool
	// AllowEmpty lets a statement without any item remove things. Without it, that fails with the code "empty".
	AllowEmpty bool
}

// Comparison is the result of [Client.Compare].
type Comparison struct {
	// Differences has the stated items that differed, in their order, and then what only Charter had.
	Differences []Difference
	// Warnings has what the caller should know about the comparison, as text for people.
	Warnings []string
}

// Difference is something that Charter had otherwise than the statement.
type Difference struct {
	// Outcome is what a repair does: Created, Changed or Removed.
	Outcome Outcome
	// Change is the item that repairs the difference.
	Change Change
	// Changed has the members of the item that differed.
	Changed []string
	// NotRepaired is nil unless the server refuses to repair the difference.
	NotRepaired *NotRepaired
}

// NotRepaired says why the server leaves a difference as it is.
type NotRepaired struct {
	// Code is stable. "stale" means that the thing changed in Charter after the comparison began.
	Code   string `json:"code"`
	Detail string `json:"detail"`
}

// Statement takes the items that a container should hold, and sends them page by page. Use it from one goroutine.
type Statement struct {
	ask      func(body members, read func([]byte) bool) error
	cursor   string
	receipts []string
	// Each item is encoded when it is added, so that the caller may reuse what its pointers point to.
	unsent []json.RawMessage
	found  Comparison
	// The first error of Add. If the caller ignores that error, the missing items must not count as surplus.
	err error
}

type comparisonReply struct {
	Cursor      string
	Receipt     string
	Differences []reportedDifference
	Warnings    []string
}

// reportedDifference names a stated item by its index in the page, or else has an item of its own.
type reportedDifference struct {
	Outcome     Outcome
	Item        *uint
	Change      json.RawMessage
	Changed     []string
	NotRepaired *NotRepaired `json:"not_repaired"`
}

// Compare compares Charter with the items that read adds to the statement, always as the application itself.
//
// Read your database inside read, which runs only after the server has begun the comparison. The server then leaves
// alone what changes in Charter meanwhile. If read fails, Compare returns its error, and removes nothing as surplus.
func (c *Client) Compare(ctx context.Context, options CompareOptions, read func(*Statement) error) (Comparison, error) {
	statement := &Statement{
		ask:      func(body members, read func([]byte) bool) error { return c.ask(ctx, "comparisons", body, read) },
		receipts: []string{},
	}
	if err := statement.begin(options); err != nil {
		return Comparison{}, err
	}
	if err := firstError(read(statement), statement.err); err != nil {
		return Comparison{}, err
	}
	if err := statement.finish(); err != nil {
		return Comparison{}, err
	}
	return statement.found, nil
}

// Add states items as [Client.Apply] takes them. Add each item after the items that it names.
func (s *Statement) Add(changes ...Change) error {
	for _, change := range changes {
		if s.err == nil {
			s.err = s.add(change)
		}
	}
	return s.err
}

func (s *Statement) begin(options CompareOptions) error {
	if err := checkOptionalObject("container", options.Container); err != nil {
		return err
	}
	body := members{
		"types":       append([]string{}, options.Types...),
		"kinds":       append([]string{}, options.Kinds...),
		"dry_run":     !options.Repair,
		"allow_empty": options.AllowEmpty,
	}
	if options.Container != "" {
		body["container"] = options.Container
	}
	return s.exchange(body, func(reply comparisonReply) bool { return reply.Cursor != "" })
}

func (s *Statement) add(change Change) error {
	item, err := encode(change)
	if err != nil {
		return err
	}
	s.unsent = append(s.unsent, item)
	if len(s.unsent) < statementPageItems {
		return nil
	}
	return s.sendPage()
}

func (s *Statement) sendPage() error {
	body := members{"cursor": s.cursor, "changes": s.unsent}
	return s.exchange(body, func(reply comparisonReply) bool { return reply.Cursor != "" && reply.Receipt != "" })
}

func (s *Statement) finish() (err error) {
	if len(s.unsent) > 0 {
		err = s.sendPage()
	}
	for err == nil && s.cursor != "" {
		err = s.exchange(members{"cursor": s.cursor, "receipts": s.receipts}, func(comparisonReply) bool { return true })
	}
	return err
}

// exchange sends one request of the comparison, and takes over its reply.
func (s *Statement) exchange(body members, isWhole func(comparisonReply) bool) error {
	return s.ask(body, func(body []byte) bool {
		var reply comparisonReply
		if json.Unmarshal(body, &reply) != nil || reply.Differences == nil || !isWhole(reply) {
			return false
		}
		differences, ok := resolveDifferences(reply.Differences, s.unsent)
		if !ok {
			return false
		}
		s.found.Differences = append(s.found.Differences, differences...)
		s.found.addWarnings(reply.Warnings)
		s.cursor = reply.Cursor
		if reply.Receipt != "" {
			s.receipts = append(s.receipts, reply.Receipt)
		}
		s.unsent = nil
		return true
	})
}

func resolveDifferences(reported []reportedDifference, page []json.RawMessage) (differences []Difference, ok bool) {
	for _, row := range reported {
		item := row.Change
		if row.Item != nil && *row.Item < uint(len(page)) {
			item = page[*row.Item]
		}
		difference := Difference{Outcome: row.Outcome, Changed: row.Changed, NotRepaired: row.NotRepaired}
		hasChange := json.Unmarshal(item, &difference.Change) == nil && difference.Change != Change{}
		if !hasChange || !row.Outcome.isKnown() {
			return nil, false
		}
		differences = append(differences, difference)
	}
	return differences, true
}

func (c *Comparison) addWarnings(warnings []string) {
	known := setOf(c.Warnings)
	for _, warning := range warnings {
		if !known[warning] {
			c.Warnings = append(c.Warnings, warning)
		}
	}
}

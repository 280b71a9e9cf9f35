package charter

import (
	"context"
	"encoding/json"
	"math"
	"sort"
	"time"
)

const (
	// The server takes 1,000 items in a page, but only 1 MiB.
	statementPageItems  = 500
	spareSecondsDefault = 10
	spareSecondsMax     = 300
	// What only Charter has comes after all stated items.
	afterAllItems = math.MaxInt
)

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
	// SpareSeconds is for how long a transaction may stay open after it has changed Charter, from 0 to 300. Nil is 10.
	SpareSeconds *int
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
	// Code is stable. "stale" means that the thing changed in Charter after the begin, or just before.
	Code   string `json:"code"`
	Detail string `json:"detail"`
}

// Statement takes the items that a container should hold, and sends them page by page. Use it from one goroutine.
type Statement struct {
	ask      func(body members, read func([]byte) bool) error
	cursor   string
	receipts []string
	// Each item is encoded when it is added, so that the caller may reuse what its pointers point to.
	unsent    []json.RawMessage
	sentCount int
	found     []foundDifference
	warnings  []string
	// The server has left something alone for a transaction that may still be open.
	isToRepeat bool
	repeatIn   time.Duration
	// The first error of Add. If the caller ignores that error, the missing items must not count as surplus.
	err error
}

type comparisonReply struct {
	Cursor        string
	Receipt       string
	Differences   []reportedDifference
	Warnings      []string
	ReadAgainInMs *uint32 `json:"read_again_in_ms"`
}

// foundDifference also has the JSON of the difference's item, and the place of that item in the statement.
type foundDifference struct {
	Difference
	item  string
	place int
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
//
// A repair may have to give access by undoing a change of the last SpareSeconds, whose transaction may still be open.
// Compare then waits until that time is over, and calls read once more.
func (c *Client) Compare(ctx context.Context, options CompareOptions, read func(*Statement) error) (Comparison, error) {
	first, err := c.state(ctx, options, read)
	if err != nil {
		return Comparison{}, err
	}
	if !first.isToRepeat {
		return comparisonOf(first.found, first.warnings), nil
	}
	if err := sleep(ctx, first.repeatIn); err != nil {
		return Comparison{}, err
	}
	// If what read takes its items from is used up by now, the second statement must remove nothing.
	options.AllowEmpty = options.AllowEmpty && first.sentCount == 0
	second, err := c.state(ctx, options, read)
	if err != nil {
		return Comparison{}, err
	}
	return comparisonOf(joinRounds(first.found, second.found), append(first.warnings, second.warnings...)), nil
}

func (c *Client) state(ctx context.Context, options CompareOptions, read func(*Statement) error) (*Statement, error) {
	statement := &Statement{
		ask:      func(body members, read func([]byte) bool) error { return c.ask(ctx, "comparisons", body, read) },
		receipts: []string{},
	}
	if err := statement.begin(options); err != nil {
		return nil, err
	}
	if err := firstError(read(statement), statement.err); err != nil {
		return nil, err
	}
	return statement, statement.finish()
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
	spareSeconds := spareSecondsDefault
	if options.SpareSeconds != nil {
		spareSeconds = *options.SpareSeconds
	}
	if spareSeconds < 0 || spareSeconds > spareSecondsMax {
		return invalidArgument("spare_seconds", "must be from 0 to 300")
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
	if options.Repair && spareSeconds > 0 {
		body["spare_seconds"] = spareSeconds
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
		found, ok := s.resolve(reply.Differences)
		if !ok {
			return false
		}
		s.found = append(s.found, found...)
		s.warnings = append(s.warnings, reply.Warnings...)
		if reply.ReadAgainInMs != nil {
			s.repeatAfter(time.Duration(*reply.ReadAgainInMs) * time.Millisecond)
		}
		s.cursor = reply.Cursor
		if reply.Receipt != "" {
			s.receipts = append(s.receipts, reply.Receipt)
		}
		s.sentCount += len(s.unsent)
		s.unsent = nil
		return true
	})
}

func (s *Statement) resolve(reported []reportedDifference) (found []foundDifference, ok bool) {
	for _, row := range reported {
		item := row.Change
		place := afterAllItems
		if row.Item != nil && *row.Item < uint(len(s.unsent)) {
			item = s.unsent[*row.Item]
			place = s.sentCount + int(*row.Item)
		}
		difference := Difference{Outcome: row.Outcome, Changed: row.Changed, NotRepaired: row.NotRepaired}
		hasChange := json.Unmarshal(item, &difference.Change) == nil && difference.Change != Change{}
		if !hasChange || !row.Outcome.isKnown() {
			return nil, false
		}
		found = append(found, foundDifference{Difference: difference, item: string(item), place: place})
	}
	return found, true
}

func (s *Statement) repeatAfter(wait time.Duration) {
	s.isToRepeat = true
	if wait > s.repeatIn {
		s.repeatIn = wait
	}
}

// joinRounds returns what the first round has repaired and all that the second round has found, in the items' order.
func joinRounds(first, second []foundDifference) (joined []foundDifference) {
	isFoundAgain := map[string]bool{}
	for _, found := range second {
		isFoundAgain[found.item] = true
	}
	for _, found := range first {
		if found.NotRepaired == nil && !isFoundAgain[found.item] {
			joined = append(joined, found)
		}
	}
	joined = append(joined, second...)
	sort.SliceStable(joined, func(left, right int) bool { return joined[left].place < joined[right].place })
	return joined
}

func comparisonOf(all []foundDifference, warnings []string) (comparison Comparison) {
	for _, found := range all {
		comparison.Differences = append(comparison.Differences, found.Difference)
	}
	isKnown := map[string]bool{}
	for _, warning := range warnings {
		if !isKnown[warning] {
			comparison.Warnings = append(comparison.Warnings, warning)
		}
		isKnown[warning] = true
	}
	return comparison
}

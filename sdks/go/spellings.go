package charter

import (
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
)

var (
	uuidPunctuation = regexp.MustCompile(`^urn:uuid:|[{} -]`)
	uuidDigits      = regexp.MustCompile(`^([0-9a-f]{8})([0-9a-f]{4})([0-9a-f]{4})([0-9a-f]{4})([0-9a-f]{12})$`)

	// A numeric column may print a value like this, such as `7`, `00007` or `7.50`.
	numberPattern = regexp.MustCompile(`^-?[0-9]+(\.[0-9]+)?$`)
)

// printedForms returns the key as a database prints it if it is a UUID, and if it is an integer. Such a column doesn't
// keep the spelling of a key: `007` comes back as `7`.
func printedForms(key string) (forms []string) {
	if uuid := printedUUID(key); uuid != "" {
		forms = append(forms, uuid)
	}
	if integer := asInteger(key); integer != nil {
		forms = append(forms, integer.String())
	}
	return forms
}

func printedUUID(key string) string {
	digits := uuidPunctuation.ReplaceAllString(strings.ToLower(key), "")
	if groups := uuidDigits.FindStringSubmatch(digits); groups != nil {
		return strings.Join(groups[1:], "-")
	}
	return ""
}

func printedInteger(key string) string {
	if integer := asInteger(key); integer != nil {
		return integer.String()
	}
	return ""
}

// isInt64 says whether the key is a signed integer of 64 bits, spelled as a database prints it.
func isInt64(key string) bool {
	integer, err := strconv.ParseInt(key, 10, 64)
	return err == nil && strconv.FormatInt(integer, 10) == key
}

// PostgreSQL also reads `0x1F` and `1_000`, and SQLite `7.0` and `1e3`.
func asInteger(key string) *big.Int {
	text := strings.ReplaceAll(strings.TrimSpace(key), "_", "")
	// Base 0 alone would take `010` for 8.
	for _, base := range []int{10, 0} {
		if integer, ok := new(big.Int).SetString(text, base); ok {
			return integer
		}
	}
	number, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsInf(number, 0) || number != math.Trunc(number) {
		return nil
	}
	integer, _ := big.NewFloat(number).Int(nil)
	return integer
}

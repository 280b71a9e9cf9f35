package charter

import (
	"net/url"
	"strings"
)

const folderType = "folder"

func checkNotEmpty(field, value string) error {
	if value == "" {
		return invalidArgument(field, "must not be empty")
	}
	return nil
}

func checkHeaderValue(field, value string) error {
	isUnprintable := func(r rune) bool { return r < ' ' || r > '~' }
	if strings.IndexFunc(value, isUnprintable) >= 0 || strings.TrimSpace(value) != value {
		return invalidArgument(field, "must be printable ASCII, without a space at either end")
	}
	return checkNotEmpty(field, value)
}

func checkPathSegment(field, value string) error {
	// A proxy may resolve these even if they are encoded, and the request would reach another route.
	if value == "." || value == ".." {
		return invalidArgument(field, "can't be `.` or `..`")
	}
	return checkNotEmpty(field, value)
}

func splitObject(field, object string) (objectType, id string, err error) {
	objectType, id, _ = strings.Cut(object, ":")
	if objectType == "" || id == "" {
		return "", "", invalidArgument(field, "must be `type:id`, such as `doc:42`")
	}
	return objectType, id, nil
}

func checkObject(field, object string) error {
	_, _, err := splitObject(field, object)
	return err
}

func checkOptionalObject(field, object string) error {
	if object == "" {
		return nil
	}
	return checkObject(field, object)
}

// containerName returns the name of a container in a path, a feed or the slug of a group. A folder has no type there.
func containerName(container string) string { return strings.TrimPrefix(container, folderType+":") }

func checkRoleOrPermissions(field, role string, permissions []string) error {
	if (role == "") == (len(permissions) == 0) {
		return invalidArgument(field, "must have either Role or Permissions")
	}
	return nil
}

// apiAddress returns the address of the API, with a slash at its end.
func apiAddress(address string) (string, error) {
	parsed, err := url.Parse(address)
	isHTTP := err == nil && (parsed.Scheme == "http" || parsed.Scheme == "https") && parsed.Host != ""
	if !isHTTP || parsed.User != nil || strings.ContainsAny(address, "?#") {
		return "", invalidArgument("url", "must begin with http:// or https://, and have no password, query or fragment")
	}
	return strings.TrimSuffix(address, "/") + "/api/v1/", nil
}

func firstError(errs ...error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// The part of the YAML library that catalog files need. JSON is YAML too.

export { parse, stringify } from "yaml";

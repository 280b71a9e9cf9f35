// The part of the YAML library that catalog files need. JSON is YAML too.

export { parse } from "yaml";

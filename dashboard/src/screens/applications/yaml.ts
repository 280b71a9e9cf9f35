// The part of the YAML library that writes catalog files.

export { stringify } from "yaml";

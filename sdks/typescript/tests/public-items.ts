// Prints the public items of the SDK, in the lines that tests/compat/compare.sh compares with earlier releases.

import { readFileSync } from "node:fs";
import ts from "typescript";

interface Manifest {
  name: string;
  exports: Record<string, { types: string }>;
}

// The declarations are what a user's compiler reads: they lack what is marked as internal.
const manifest = JSON.parse(readFileSync("package.json", "utf8")) as Manifest;
const declarationFiles = Object.values(manifest.exports).map((entry) => entry.types);
const program = ts.createProgram(declarationFiles, {
  strict: true,
  module: ts.ModuleKind.NodeNext,
  target: ts.ScriptTarget.ES2022,
  types: [],
});
const checker = program.getTypeChecker();
/** The exported classes and interfaces. Their members are listed under their own names only. */
const exportedSymbols = new Set<ts.Symbol>();

function isOfTheSdk(declaration: ts.Declaration): boolean {
  return !declaration.getSourceFile().fileName.includes("node_modules/");
}

function isPublic(declaration: ts.Declaration): boolean {
  const name = ts.getNameOfDeclaration(declaration);
  const isHidden = (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0;
  return isOfTheSdk(declaration) && !isHidden && !(name && ts.isPrivateIdentifier(name));
}

function describeSignature(path: string, signature: ts.Signature): void {
  console.log(`${path}: callable`);
  signature.parameters.forEach((parameter, index) => {
    const name = `parameter ${index + 1}`;
    const declaration = parameter.valueDeclaration;
    if (declaration && ts.isParameter(declaration) && !checker.isOptionalParameter(declaration)) {
      console.log(`${path}: !${name}`);
    }
    describeUse(`${path} ${name}`, checker.getTypeOfSymbol(parameter));
  });
  describeUse(`${path} result`, signature.getReturnType());
}

/** Describes the type of a member, a parameter or a result. */
function describeUse(path: string, type: ts.Type): void {
  console.log(path);
  const present = checker.getNonNullableType(type);
  const symbol = present.aliasSymbol ?? present.getSymbol();
  if (symbol && exportedSymbols.has(symbol)) console.log(`${path}: ${symbol.name}`);
  else describeType(path, type);
}

function describeObject(path: string, type: ts.ObjectType): void {
  const symbol = type.getSymbol();
  const isForeign = symbol?.declarations?.some(isOfTheSdk) === false && !(type.objectFlags & ts.ObjectFlags.Mapped);
  if (isForeign) {
    console.log(`${path}: ${symbol.name}`);
    // Such as the items of an array. The arguments of another package's type change with that package.
    const isBuiltIn = symbol.declarations?.some((part) => program.isSourceFileDefaultLibrary(part.getSourceFile()));
    const isGeneric = isBuiltIn && (type.objectFlags & ts.ObjectFlags.Reference) !== 0;
    const [content] = isGeneric ? checker.getTypeArguments(type as ts.TypeReference) : [];
    if (content) describeUse(`${path}<>`, content);
    return;
  }
  for (const signature of type.getCallSignatures()) describeSignature(path, signature);
  for (const signature of type.getConstructSignatures()) {
    if (!signature.declaration || isPublic(signature.declaration)) describeSignature(`${path} new`, signature);
  }
  for (const member of type.getProperties()) {
    if (member.declarations?.every(isPublic)) describeUse(`${path}.${member.name}`, checker.getTypeOfSymbol(member));
  }
}

function describeType(path: string, type: ts.Type): void {
  if (type.isUnionOrIntersection()) for (const part of type.types) describeUse(path, part);
  else if (type.flags & ts.TypeFlags.Object) describeObject(path, type as ts.ObjectType);
  else console.log(`${path}: ${checker.typeToString(type)}`);
}

/** A program that writes such a value has to give these members. */
function describeRequiredMembers(path: string, type: ts.Type): void {
  for (const member of checker.getPropertiesOfType(type)) {
    const isOptional = (member.flags & ts.SymbolFlags.Optional) !== 0;
    if (!isOptional && member.declarations?.every(isPublic)) console.log(`${path}: !${member.name}`);
  }
}

function describeExport(path: string, symbol: ts.Symbol): void {
  console.log(path);
  if (symbol.flags & ts.SymbolFlags.Type) describeType(path, checker.getDeclaredTypeOfSymbol(symbol));
  if (symbol.flags & ts.SymbolFlags.Value) {
    const isClass = (symbol.flags & ts.SymbolFlags.Class) !== 0;
    describeType(isClass ? `${path} class` : path, checker.getTypeOfSymbol(symbol));
  }
  // The SDK's results may gain members, so only what programs pass to it is held to its required members.
  if (/(Options|Item|Terms|Check|Change|Access)$/.test(symbol.name)) {
    describeRequiredMembers(path, checker.getDeclaredTypeOfSymbol(symbol));
  }
}

const symbolsByPath = new Map<string, ts.Symbol>();
for (const [subpath, entry] of Object.entries(manifest.exports)) {
  const file = program.getSourceFile(entry.types);
  const module = file && checker.getSymbolAtLocation(file);
  if (!module) throw new Error(`${entry.types} is not built`);
  for (const exported of checker.getExportsOfModule(module)) {
    const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
    symbolsByPath.set(`${manifest.name}${subpath.slice(1)} ${exported.name}`, symbol);
    if (symbol.flags & ts.SymbolFlags.Type) exportedSymbols.add(symbol);
  }
}
for (const [path, symbol] of symbolsByPath) describeExport(path, symbol);

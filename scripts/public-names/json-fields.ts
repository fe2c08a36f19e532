/**
 * Lists the fields of the JSON that plasmatop writes. They are read from the types of the values that the program
 * serialises, because examples would miss the fields that no example contains.
 */
import { join } from 'node:path';
import {
  type CallExpression,
  isCallExpression,
  isObjectLiteralExpression,
  isPropertyAssignment,
  isStringLiteral,
  type Node,
} from 'typescript/ast';
import { API, type Checker, type Type } from 'typescript/sync';

const root = join(import.meta.dirname, '../..');

/** The files in src/ that write each output. `fleet` is the status of a cluster that only Prometheus knows. */
const WRITERS: Readonly<Record<string, readonly string[]>> = {
  status: ['commands/status/json.ts'],
  fleet: ['commands/status/fleet.ts'],
  wait: ['commands/wait/writers.ts', 'commands/print.ts'],
  actions: ['commands/act/writers.ts', 'commands/print.ts'],
  audit: ['commands/audit.ts'],
  'audit.jsonl': ['act/audit-file/audit.ts'],
  maintenance: ['commands/maintenance.ts'],
  logs: ['commands/logs.ts'],
  doctor: ['commands/doctor/doctor.ts'],
};

/** The functions through which those files write objects, each with the position of that argument. */
const SERIALISERS: ReadonlyMap<string, number> = new Map([
  ['JSON.stringify', 0],
  ['jsonLine', 1],
  ['line', 2],
  ['auditLine', 0],
  ['sanitiseDeep', 0],
]);

const serialisingCalls = (node: Node): readonly CallExpression[] => {
  const calls = isCallExpression(node) && SERIALISERS.has(node.expression.getText()) ? [node] : [];
  node.forEachChild((child) => void calls.push(...serialisingCalls(child)));
  return calls;
};

/** The `kind` of the line that a call writes, such as `end`, if the call spells it out. Kinds share some field names. */
const kindOf = (call: CallExpression): string | undefined => {
  const kindValues = call.arguments
    .filter(isObjectLiteralExpression)
    .flatMap(({ properties }) => properties.filter(isPropertyAssignment))
    .filter(({ name }) => name.getText() === 'kind')
    .map(({ initializer }) => initializer);
  return [...kindValues, ...call.arguments].find(isStringLiteral)?.text;
};

/** The paths below a value, such as `.nodes[].verdict`, and the words that a field can hold: `.verdict=ok`. */
const pathsOf = (checker: Checker, type: Type, parents: readonly Type[] = []): readonly string[] => {
  if (parents.includes(type)) return [];
  const below = (step: string, inner: Type): readonly string[] =>
    pathsOf(checker, inner, [...parents, type]).map((path) => `${step}${path}`);
  if (type.isStringLiteralType()) return [`=${type.value}`];
  if (type.isUnionType()) return type.getTypes().flatMap((member) => below('', member));
  if (!type.isObjectType() && !type.isIntersectionType()) return [];
  const item = type.getNumberIndexType();
  if (item !== undefined) return below('[]', item);
  const entry = type.getStringIndexType();
  if (entry !== undefined) return below('.NAME', entry);
  return type
    .getProperties()
    .flatMap((field) => [`.${field.name}`, ...below(`.${field.name}`, checker.getTypeOfSymbol(field))]);
};

const fieldsOf = (checker: Checker, call: CallExpression): readonly string[] => {
  const value = call.arguments[SERIALISERS.get(call.expression.getText()) ?? 0];
  if (value === undefined) return [];
  const kind = kindOf(call);
  return pathsOf(checker, checker.getTypeAtLocation(value))
    .filter((path) => path.startsWith('.'))
    .map((path) => (kind === undefined ? path.slice(1) : `${kind}${path}`));
};

/** Each field with the name of its output, such as `status: nodes[].verdict` or `wait: end.blockedBy.name`. */
export const jsonFields = (): readonly string[] => {
  using api = new API({ cwd: root });
  const pathOf = (file: string): string => join(root, 'src', file);
  const { options } = api.parseConfigFile(join(root, 'tsconfig.json'));
  const program = api.createProgram(Object.values(WRITERS).flat().map(pathOf), options);
  const { checker } = program.getProject();
  return Object.entries(WRITERS).flatMap(([output, files]) =>
    files.flatMap((file) => {
      const source = program.getSourceFile(pathOf(file));
      const fields = source ? serialisingCalls(source).flatMap((call) => fieldsOf(checker, call)) : [];
      if (fields.length === 0)
        throw new Error(
          `src/${file} writes no JSON. Correct WRITERS or SERIALISERS in ${import.meta.filename}.`,
        );
      return fields.map((field) => `${output}: ${field}`);
    }),
  );
};

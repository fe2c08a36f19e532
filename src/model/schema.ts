/**
 * The parts of the schemas of recorded facts. Each text, and each number that tells as much, says what it tells about a
 * cluster. A copy for strangers is made by this: a text that says nothing here is left out of it.
 */
import * as z from 'zod';

export type Meaning =
  /** The name of a node. */
  | 'node'
  /** An address, a DNS name, or what ssh is given. */
  | 'host'
  | 'cluster'
  /** Who did something. */
  | 'person'
  /** A name or a text that the operator or the documentation has chosen: `as` says for what. */
  | 'name'
  | 'tag'
  /** A value in a health answer, and where it stands there. */
  | 'value'
  | 'field'
  | 'unit'
  | 'path'
  | 'command'
  /** `ConditionPathExists=/etc/iam.yaml`. */
  | 'condition'
  /** `CN=node01, O=Plasma`. */
  | 'subject'
  /** A random or counted id: only whether two are the same matters. */
  | 'id'
  | 'version'
  | 'date'
  /** When a certificate begins and ends, ms: to the second, few others do. */
  | 'certificate-begin'
  | 'certificate-end'
  /** Why a check or a connection failed, in words that may name anything. */
  | 'detail'
  | 'log'
  /** `chainfire@node02` and `chainfire@node02#health`. */
  | 'instance'
  | 'check'
  /** Left out: nothing is judged by it. */
  | 'private';

export type Told = { readonly means: Meaning; readonly as?: string };

const told = z.registry<Told>();

/** Undefined for a text that nobody has classified. */
export const meaningOf = (schema: z.core.$ZodType): Told | undefined => told.get(schema);

const of = (means: Meaning, as?: string) =>
  z.string().register(told, { means, ...(as !== undefined && { as }) });

/** `as`: what its replacement is called. */
export const name = (as: string) => of('name', as);
export const node = of('node');
export const host = of('host');
export const cluster = of('cluster');
export const person = of('person');
export const service = name('service');
/** A word of systemd or of a protocol: `running`, `NOERROR`. */
export const word = name('word');
export const value = of('value');
/** Where a value stands in a health answer. */
export const field = of('field');
export const tag = of('tag');
export const unit = of('unit');
export const path = of('path');
export const command = of('command');
export const condition = of('condition');
export const subject = of('subject');
export const id = of('id');
export const version = of('version');
export const date = of('date');
export const certificateBegin = z.number().register(told, { means: 'certificate-begin' });
export const certificateEnd = z.number().register(told, { means: 'certificate-end' });
export const detail = of('detail');
export const log = of('log');
export const unsaid = of('private');

export const instanceId = z
  .templateLiteral([z.string(), '@', z.string()])
  .register(told, { means: 'instance' });
export const checkId = z
  .templateLiteral([z.string(), '@', z.string(), '#', z.string()])
  .register(told, { means: 'check' });

/** A map, which JSON holds as a list of pairs. */
export const mapOf = <K, V>(key: z.ZodType<K>, value: z.ZodType<V>) =>
  z.array(z.tuple([key, value])).transform((pairs): ReadonlyMap<K, V> => new Map(pairs as [K, V][]));

type Frozen<T> =
  T extends ReadonlyMap<infer Key, infer Value>
    ? ReadonlyMap<Key, Frozen<Value>>
    : T extends object
      ? { readonly [Key in keyof T]: Frozen<T[Key]> }
      : T;

/** What a schema describes, read-only throughout. Its fields keep their docstrings. */
export type Shape<Schema extends z.ZodType> = Frozen<z.output<Schema>>;

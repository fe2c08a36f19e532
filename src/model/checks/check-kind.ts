/** Defines the parts of a kind of health check, and the types that several kinds share. */
import type * as z from 'zod';
import type { BodyField, TextSchema, ValueSchemas } from '../topology-blocks.ts';

export type { BodyField };

export type JsonScalar = string | number | boolean | null;

/**
 * The samples of a metric, or the cells of a column in a CSV table, must all have the value `equals`; with `any`, one
 * of those that have the same label `by`. `message` comes before the labels of those that do not: "no server for".
 */
export type SamplesRule = {
  readonly name: string;
  readonly by: string;
  readonly equals: string;
  readonly any?: boolean;
  readonly message: string;
  /**
   * For the backends of a balancer: the column with the state of each server, or the metric that counts them by
   * `state`.
   */
  readonly servers?: string;
};

/** The rules for the body of an answer. Without any rule, every body is accepted. */
export type BodyRules = {
  /** The fields that are looked up in the body. */
  readonly fields: readonly BodyField[];
  /** The body is a JSON object. */
  readonly json?: boolean;
  /** The expected body, without leading and trailing white space. */
  readonly text?: string;
  /** A regular expression that the body contains. */
  readonly matches?: string;
  readonly samples?: SamplesRule;
};

/** The keys that every health check has, whatever its kind. */
export type CheckBase = {
  readonly id: string;
  /** `NO_PORT` for a command. */
  readonly port: number;
  /** Where the service listens, as its node sees it; the check then goes over ssh. `{address}`: the node's address. */
  readonly host?: string;
  /** The check runs only on these nodes; on all nodes of its service if absent. */
  readonly nodes?: readonly string[];
  /** The answer is about the whole group, so one member is asked, and no member's verdict depends on it. */
  readonly group?: boolean;
  /** The name for TLS and the Host header. The connection still goes to the node. */
  readonly site?: string;
  /** The certificate may be self-signed or come from a private authority. Its dates are still checked. */
  readonly allowUnknownCa?: boolean;
  /** A slower answer counts as degraded; 750 ms if absent. */
  readonly slowMs?: number;
};

/** An error in a setting. The message is printed after the offending value. */
export type SettingError = readonly [message: string, remedy: string];

/** The schemas from which a kind of check builds its settings. There is one set for a file, and one for a recording. */
export type SettingSchemas = Pick<ValueSchemas, 'text' | 'block'> & {
  readonly urlPath: TextSchema;
  readonly hostName: TextSchema;
  readonly ipv4: TextSchema;
  readonly regularExpression: TextSchema;
  /** A program and its arguments. */
  readonly argv: z.ZodType<readonly string[], readonly string[]>;
  /** A name that must fit `pattern`. */
  readonly name: (pattern: RegExp, mistake: SettingError) => TextSchema;
  readonly flag: z.ZodBoolean;
  readonly integer: z.ZodNumber;
  readonly choice: <const Choice extends string>(choices: readonly Choice[]) => z.ZodType<Choice, Choice>;
  /** A list. A file may have a single value in its place. */
  readonly oneOrMore: <T>(
    item: z.ZodType<T, T>,
    mistake: SettingError,
  ) => z.ZodType<readonly T[], T | readonly T[]>;
  readonly fields: z.ZodDefault<z.ZodType<readonly BodyField[], readonly BodyField[]>>;
};

/** The role and the group size that a member of a replicated group reports. */
export type MemberReport = { readonly memberRole: string; readonly size: number };

/** The functions that describe the checks of one kind, and their answers. */
export type CheckDescriber<Check, Response> = {
  /** Absent if the check uses no port. */
  readonly protocol?: 'tcp' | 'udp';
  /** The request, in a form that an operator could run. */
  readonly request: (check: Check, host: string, port: number) => string;
  readonly healthyResponse: (check: Check, member: MemberReport) => Response;
  readonly responseText: (response: Response) => string;
  /** The status code of a wrong answer, if the protocol has one. */
  readonly errorCode?: (response: Response, check: Check) => string | undefined;
  /** Returns an error in the combination of the settings; undefined if there is none. */
  readonly validate?: (check: Check) => SettingError | undefined;
};

/** The schema of a kind's name and its settings. */
export type KindSchema<Name, Shape extends z.ZodRawShape> = z.ZodObject<
  { kind: z.ZodType<Name, Name> } & Shape
>;

/** A check with these settings, as the program holds it. */
export type CheckWith<Name, Shape extends z.ZodRawShape> = CheckBase &
  Readonly<z.output<KindSchema<Name, Shape>>>;

/** Everything about one kind of health check except its probe, which is in `src/observe/checks`. */
export type CheckKind<Name extends string, Shape extends z.ZodRawShape, Response> = {
  /** The names that a topology file may write after `kind:`. */
  readonly names: readonly Name[];
  /** Returns the kind's keys in a topology file and in a recording, beside those that every check has. */
  readonly settings: (schemas: SettingSchemas) => Shape;
} & CheckDescriber<CheckWith<Name, Shape>, Response>;

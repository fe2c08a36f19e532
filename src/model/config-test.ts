/** Defines how a program tests its configuration files, and the result of such a test. */
import * as z from 'zod';
import type { Shape } from './schema.ts';
import type { TextSchema, ValueSchemas } from './topology-blocks.ts';

/** Builds the schema of a test. `pattern` is the schema of a regular expression. */
export const configTestBlock = ({ text, block }: ValueSchemas, pattern: TextSchema) =>
  block({
    /** Matches the whole file name of the program in the unit's `ExecStart=`, which also runs the test. */
    program: pattern,
    /** The arguments that make the program test its configuration and exit. */
    args: z.array(text),
    /** The options that select the configuration. The test gets those that the unit has, with their values. */
    options: z.array(text),
    /** Matches the command line of a unit whose configuration depends on arguments that cannot be passed on. */
    unless: pattern.exactOptional(),
    /** The test changes nothing on the node, so it may run before the confirmation and in a dry run. */
    onlyReads: z.boolean().exactOptional(),
    /** For a program that expands the variables of its environment in its configuration, which the test lacks. */
    variables: block({
      /** Matches a line that uses a variable, as an extended regular expression of grep. */
      pattern: text,
      /** The folders to search, in addition to the paths among the `options`. */
      folders: z.array(text).exactOptional(),
    }).exactOptional(),
    /** By the name of the unit: the command that results for Debian's package, which the sudoers files allow. */
    packaged: z.record(z.string(), text).exactOptional(),
  });
export type ConfigTest = Shape<ReturnType<typeof configTestBlock>>;

export const configTestResultSchema = z.object({
  unit: z.string(),
  /** The pending command is that of the old unit file, so it may test other files than the next start reads. */
  usesOldUnitFile: z.literal(true).optional(),
  /** The InvocationID of the run beside which the test ran. */
  invocation: z.string().optional(),
  /** A `pending` test may change the node, and so runs only after the confirmation. */
  state: z.enum(['passed', 'failed', 'not-run', 'pending']),
  /** The command that has passed or is pending, the program's error with its file and line, or why it did not run. */
  detail: z.string(),
  /** The test has failed for want of the unit's environment, or for a real mistake. The state is `not-run`. */
  mayHaveError: z.literal(true).optional(),
  /** The files name another account than that of the running workers, which would lose their temporary folders. */
  changedAccount: z.object({ running: z.string(), configured: z.string() }).optional(),
  /** Only for a `pending` test: the command as it will be sent. */
  argv: z.array(z.string()).optional(),
});
export type ConfigTestResult = Shape<typeof configTestResultSchema>;

/** Defines how a program tests its configuration files, and the result of such a test. */
import * as z from 'zod';
import type { Shape } from './schema.ts';
import type { TextSchema, ValueSchemas } from './topology-blocks.ts';

/** Builds the schema of a test that is known to be harmless. `pattern` is the schema of a regular expression. */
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
    /** By the name of the unit: the command that results for Debian's package, which the sudoers files allow. */
    packaged: z.record(z.string(), text).exactOptional(),
  });
export type ConfigTest = Shape<ReturnType<typeof configTestBlock>>;

export const configTestResultSchema = z.object({
  unit: z.string(),
  /** The InvocationID of the run beside which the test ran. */
  invocation: z.string().optional(),
  state: z.enum(['passed', 'failed', 'not-run']),
  /** The command that has passed, the program's error with its file and line, or why the test did not run. */
  detail: z.string(),
});
export type ConfigTestResult = Shape<typeof configTestResultSchema>;

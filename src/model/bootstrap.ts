/** Defines the manual procedure with which an operator forms a group again that is down on all its members. */
import * as z from 'zod';
import type { Shape } from './schema.ts';
import type { TextSchema, ValueSchemas } from './topology-blocks.ts';

/** Builds the schema of the procedure. `pattern` is the schema of a regular expression. */
export const bootstrapBlock = ({ text, port, block }: ValueSchemas, pattern: TextSchema) =>
  block({
    /**
     * The signs of an installation that needs the procedure, of which one is enough: a check reads this field, the
     * members were connected to each other on this port, or a member's last run has logged such a line. Without
     * `onlyIf`, the service must have a quorum.
     */
    onlyIf: block({
      field: text.exactOptional(),
      peerPort: port.exactOptional(),
      log: pattern.exactOptional(),
    }).exactOptional(),
    /** The steps until the first member runs: each has a short instruction for the header, and its details. */
    steps: z.array(block({ do: text, how: text })).min(1),
  });
export type Bootstrap = Shape<ReturnType<typeof bootstrapBlock>>;

/** Defines the request with which a program is asked whether its group can do without one member, and the answers. */
import * as z from 'zod';
import type { SettingSchemas } from './checks/check-kind.ts';
import type { Shape } from './schema.ts';

/** Builds the schema of the request. It goes to the port of the service's first HTTP check, with its credentials. */
export const beforeStopBlock = ({ block, urlPath, fields, text }: SettingSchemas) =>
  block({
    /** The member is dispensable if this page has the status 200, and its `fields` show no fault. */
    path: urlPath,
    fields,
    /** What any other answer means: "too few drives would remain for writes". */
    message: text,
  });

export const stopAnswerSchema = z.object({
  service: z.string(),
  answer: z.enum(['dispensable', 'needed', 'none']),
});
/** The answer of one service on a node. */
export type StopAnswer = Shape<typeof stopAnswerSchema>;

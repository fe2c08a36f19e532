/** The input that the guards of all verbs work from. */
import type { Job } from '../../model/action.ts';
import type { NodeRights } from '../../model/observation.ts';
import type { Reach, Site } from './affected-units.ts';

export type GuardInput = Site &
  Reach & {
    /** The commands that would run on the node. */
    readonly commands: readonly (readonly string[])[];
    /** The rights of the account on the node; undefined when they are not known. */
    readonly rights: NodeRights | undefined;
    /** Actions that have not ended yet. */
    readonly running: readonly Job[];
  };

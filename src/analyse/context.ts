/** Defines what an analysis knows besides the measurements of its node. */

import type { Focus } from '../model/focus.ts';
import type { NodeUnits } from '../model/observation.ts';
import type { Topology } from '../model/topology.ts';

export type AnalysisContext = {
  /** Undefined before the first evaluation. */
  readonly focus: Focus | undefined;
  readonly snapshot: NodeUnits | undefined;
  /** Has the rules for the lines that `known/` names. */
  readonly topology?: Topology;
  /** True for a command such as `status`, which has time for only a few readings. */
  readonly isOnce?: true;
};

/** Lists the kinds of cause. Each is a rule in a module of this folder; `engine/` applies them and names none. */

import type { Grade, RootCause } from '../../model/cause.ts';
import { certificate } from './certificate.ts';
import { cut, slowLink } from './cut.ts';
import { disk } from './disk.ts';
import { failedStep } from './failed-step.ts';
import { FINDINGS } from './finding.ts';
import { noLeader, split } from './group.ts';
import { leftBehind } from './left-behind.ts';
import { networkPath } from './network-path.ts';
import type { CauseRule } from './parts/rule.ts';
import { thisEnd } from './this-end.ts';
import {
  backend,
  deadPort,
  duplicate,
  recurring,
  shutOut,
  slow,
  stuckProcess,
  unhealthy,
} from './unhealthy.ts';
import { failed, late, noUnit, skipped, starting, stopped } from './unit-down.ts';
import { booting, unreachable } from './unreachable.ts';

/** Where several rules recognise a failure, the first one has it. `unhealthy` takes whatever is left. */
export const RULES: readonly CauseRule[] = [
  unreachable,
  booting,
  networkPath,
  thisEnd,
  cut,
  slowLink,
  duplicate,
  stuckProcess,
  disk,
  ...FINDINGS,
  late,
  starting,
  noUnit,
  failed,
  skipped,
  stopped,
  certificate,
  leftBehind,
  failedStep,
  split,
  noLeader,
  shutOut,
  backend,
  deadPort,
  recurring,
  slow,
  unhealthy,
];

const BY_KIND = new Map(RULES.map((rule) => [rule.kind, rule]));

/** The rule that found a cause. Code that treats causes differently reads a property of it, and never the kind. */
export const ruleFor = ({ kind }: Pick<RootCause, 'kind'>): CauseRule => BY_KIND.get(kind) ?? unhealthy;

/** All that is known is that checks fail, are slow, or that errors are logged. */
export const isSymptom = (cause: RootCause): boolean => ruleFor(cause).isSymptom?.(cause) === true;

/** These conclude from several facts. All others repeat what a node or a check has reported. */
const INFERRED = new Set([booting, networkPath, thisEnd, cut, leftBehind, shutOut, ...FINDINGS]);

export const gradeOf = (cause: RootCause): Exclude<Grade, 'guessed'> =>
  INFERRED.has(ruleFor(cause)) ? 'inferred' : 'seen';

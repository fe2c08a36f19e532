/** Judges an instance that consists of several units, such as a pool of workers: what one of them lacks, the others may do. */

import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import type { Reason } from '../../model/reason.ts';
import { hasSeveral, unitsOf } from '../../model/topology/service-units.ts';
import type { Service } from '../../model/topology.ts';
import { freshPoll, inService, isFailing, isUp } from '../../model/unit.ts';
import { reasonCell } from '../reasons/text.ts';
import type { InstanceInput } from './judge-input.ts';
import { type InstanceReading, judgeInstance } from './judge-instance.ts';
import { judgeUnit, type UnitVerdict } from './unit-verdict.ts';

type Judged = { readonly unit: UnitFacts; readonly found: UnitVerdict | undefined };

/** A unit that is starting is no fault as long as others run. */
const isBad = ({ found }: Judged): boolean => found?.verdict === 'down' || found?.verdict === 'late';

const judgeEach = (service: Service, snapshot: NodeUnits, nowMs: number): readonly Judged[] =>
  inService(unitsOf(service, snapshot)).map((unit) => ({
    unit,
    found: judgeUnit(service, unit, snapshot, nowMs),
  }));

/**
 * The whole instance is judged as if it had only one unit: one that is up if there is any, else the worst. Units that are
 * down beside others that are up make it degraded.
 */
export const judgeUnits = (input: InstanceInput): InstanceReading => {
  const { service, nowMs } = input;
  const snapshot = hasSeveral(service) ? freshPoll(input.snapshot, nowMs) : undefined;
  const units = snapshot === undefined ? [] : judgeEach(service, snapshot, nowMs);
  const bad = units.filter(isBad);
  const worst = bad.find(({ unit }) => isFailing(unit)) ?? bad[0];
  const others = units.filter((one) => !isBad(one));
  const standing = others.find(({ unit }) => isUp(unit)) ?? others[0] ?? worst;
  if (standing === undefined) return judgeInstance(input);
  const reading = judgeInstance({ ...input, service: { ...service, unit: standing.unit.unit } });
  const isTold = reading.verdict === 'ok' || reading.verdict === 'degraded' || reading.verdict === 'down';
  if (worst === undefined || standing === worst || !isTold) return reading;
  const first = { unit: worst.unit.unit, because: worst.found?.reason };
  const reason: Reason = { kind: 'units', down: bad.length, total: units.length, first };
  const verdict = reading.verdict === 'ok' ? 'degraded' : reading.verdict;
  return { ...reading, verdict, reason, word: reasonCell(reason), unit: worst.unit };
};

/** Tells what a change on a node is about. Pure. */

import type { Change } from './node-changes.ts';
import { systemdName } from './topology/service-units.ts';
import type { UnitName } from './topology.ts';

/** The path, package, command or units that a change is about. */
export const changeSubject = (change: Change): string => {
  if (change.kind === 'file') return change.path;
  if (change.kind === 'package') return change.name;
  if (change.kind === 'sudo') return change.command;
  if (change.kind === 'activation') return Object.values(change.units ?? {}).join();
  return change.kind === 'failed-reload' ? change.unit : '';
};

/** Returns a test of whether a change mentions one of the units by name, as a whole word. */
export const mentionsAnyUnit = (units: readonly UnitName[]): ((change: Change) => boolean) => {
  const names = new Set(units.map((unit) => systemdName(unit).split(/[@.]/u)[0] ?? ''));
  return (change) =>
    changeSubject(change)
      .split(/[^\w-]+/u)
      .some((token) => names.has(token));
};

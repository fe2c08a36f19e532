/**
 * Names the units of the account's own systemd (`systemctl --user`) with `user/` in front, so that they cannot be mistaken
 * for the node's: systemd allows no slash in names. Pure.
 */
import type { UnitName } from '../topology.ts';

const PREFIX = 'user/';

export const isUserUnit = (name: UnitName): boolean => name.startsWith(PREFIX);

export const userUnit = (name: string): UnitName => `${PREFIX}${name}`;

/** The name that systemd knows. */
export const systemdName = (name: UnitName): string => (isUserUnit(name) ? name.slice(PREFIX.length) : name);

/** "systemctl --user enable syncthing.service", for an operator. */
export const systemctlText = (verb: string, unit: UnitName): string =>
  `systemctl ${isUserUnit(unit) ? '--user ' : ''}${verb} ${systemdName(unit)}`;

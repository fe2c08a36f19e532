/**
 * Names Docker's containers, and builds the commands that address Docker. A container is watched as a unit with the
 * name `docker/NAME`, so that the diagnosis and the guard treat it like any other. Pure.
 */

import type { UnitFacts } from './observation.ts';
import type { UnitName } from './topology.ts';

/** systemd allows no slash in names. */
const CONTAINER_PREFIX = 'docker/';

/** Docker's own rule for names, which makes them safe in a command. */
export const CONTAINER_UNIT = /^docker\/[A-Za-z0-9][A-Za-z0-9_.-]{0,200}$/u;

/** The value of `UnitFacts.type` for a container. */
export const CONTAINER_TYPE = 'container';

/** The units of Docker's daemon, from a package or from a snap. */
export const DOCKER_UNITS: readonly UnitName[] = ['docker.service', 'snap.docker.dockerd.service'];

export const DOCKER_SOCKET = '/run/docker.sock';

/** Without `--host`, a variable or a context of the account could lead to the daemon of another machine. */
export const DOCKER_ARGV = ['docker', `--host=unix://${DOCKER_SOCKET}`] as const;

export const isContainer = (unit: UnitName): boolean => unit.startsWith(CONTAINER_PREFIX);

export const containerUnit = (name: string): UnitName => `${CONTAINER_PREFIX}${name}`;

/** The name by which Docker knows the container. */
export const containerName = (unit: UnitName): string => unit.slice(CONTAINER_PREFIX.length);

/** The unit that `ps` and `ss` show for the processes of a unit or a container. */
export const cgroupUnitOf = ({ unit, id, container }: Pick<UnitFacts, 'unit' | 'id' | 'container'>): string =>
  container?.scope ?? id ?? unit;

/** The program that starts and stops a unit, for a sentence. */
export const managerName = (unit: UnitName): string => (isContainer(unit) ? 'Docker' : 'systemd');

/** The `sub` state of a container while Docker does not run. */
export const NO_DAEMON = 'no-daemon';

export const lacksDocker = ({ sub }: Pick<UnitFacts, 'sub'>): boolean => sub === NO_DAEMON;

/** Whether all instances of a service are containers with a health check of their own, which Docker runs. */
export const isCheckedByDocker = (instances: readonly { readonly unit?: UnitFacts }[]): boolean =>
  instances.length > 0 && instances.every(({ unit }) => unit?.container?.hasHealthCheck);

/** Translates the state of a container to that of a unit, which is what the diagnosis and the guard read. Pure. */

import type { ContainerFacts } from '../../model/container-schema.ts';
import { CONTAINER_TYPE, NO_DAEMON } from '../../model/containers.ts';
import type { UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { AT_ONCE_MS, ranOutOfMemory } from '../../model/unit-state.ts';
import type { Container } from './inspect.ts';

/** Compose creates all containers first, and starts each once its dependencies are healthy. This long it may wait, ms. */
const CREATED_MS = 120_000;
/** A shell, and so Docker, reports a signal as this number plus that of the signal. */
const SIGNAL_EXIT = 128;
const SIGKILL = 9;
/** The exit codes of a program that has followed a request to stop: success, SIGINT and SIGTERM. */
const ORDERLY_EXITS = [0, 130, 143];

type State = Pick<UnitFacts, 'active' | 'sub' | 'result' | 'exitCode' | 'execMainCode'>;

const RUNNING = { active: 'active', sub: 'running', result: 'success' };
const STARTING = { active: 'activating', sub: 'start', result: 'success' };
const STOPPED = { active: 'inactive', sub: 'dead', result: 'success' };

/** Whether Docker would have started the container again, if it had ended by itself. */
const restartsAlways = ({ restartPolicy }: Container): boolean =>
  restartPolicy === 'always' || restartPolicy === 'unless-stopped';

/** The default command of a base image, which ends at once unless it has a terminal. */
const isBareShell = ({ program, hasArguments, isInteractive }: Container): boolean =>
  /^(?:ba|da|a|z)?sh$/u.test(program) && !hasArguments && !isInteractive;

export const mayBeOneOff = (container: Container): boolean =>
  !restartsAlways(container) &&
  container.health === '' &&
  container.ports.length === 0 &&
  !isBareShell(container);

const earlyEndOf = (container: Container): ContainerFacts['endsByItself'] => {
  const { status, exitCode, startedMs = 0, finishedMs = Infinity } = container;
  const isEarly =
    ['exited', 'restarting'].includes(status) && exitCode === 0 && finishedMs - startedMs < AT_ONCE_MS;
  if (!isEarly) return undefined;
  if (isBareShell(container)) return 'shell';
  return mayBeOneOff(container) ? undefined : 'server';
};

/** The end of the last run, in systemd's terms. */
const endOf = ({ exitCode, error, wasOomKilled }: Container): Omit<State, 'active' | 'sub'> => {
  if (error !== '') return { result: 'resources' };
  if (wasOomKilled && exitCode !== 0) return { result: 'oom-kill' };
  if (exitCode === SIGNAL_EXIT + SIGKILL) return { result: 'signal', exitCode: SIGKILL, execMainCode: 2 };
  return { result: exitCode === 0 ? 'success' : 'exit-code', exitCode, execMainCode: 1 };
};

/**
 * Docker does not say whether somebody has stopped a container. Its policy proves nothing about an error code, because
 * any `docker kill`, even with HUP, turns the policy off. It only tells the SIGKILL of a slow stop from another one.
 */
const endedState = (container: Container): State => {
  const { error, exitCode, wasOomKilled } = container;
  const wasKilledByStop = exitCode === SIGNAL_EXIT + SIGKILL && restartsAlways(container) && !wasOomKilled;
  const wasStopped = ORDERLY_EXITS.includes(exitCode) || wasKilledByStop;
  return wasStopped && error === ''
    ? { ...STOPPED, exitCode, execMainCode: 1 }
    : { active: 'failed', sub: 'failed', ...endOf(container) };
};

/** `nowMs` is on the node's wall clock. */
export const stateOf = (container: Container, nowMs: number): State => {
  const { status, health, error, createdMs = 0 } = container;
  if (status === 'paused') return RUNNING;
  if (status === 'running') return health === 'starting' ? STARTING : RUNNING;
  if (status === 'restarting') return { active: 'activating', sub: 'auto-restart', ...endOf(container) };
  if (status === 'created' && error === '') return nowMs - createdMs < CREATED_MS ? STARTING : STOPPED;
  return endedState(container);
};

const detailsOf = (container: Container, bootMs: number): ContainerFacts => {
  const { id, compose, restartPolicy, ports, health, healthOutput, status, error } = container;
  return {
    scope: `docker-${id}.scope`,
    project: compose?.project,
    hasRestartPolicy: restartPolicy !== 'no',
    startsAtBoot: restartsAlways(container),
    mayBeOneOff: mayBeOneOff(container),
    ...(health !== '' && { hasHealthCheck: true }),
    ...(container.hasOwnNetwork && { hasOwnNetwork: true }),
    endsByItself: earlyEndOf(container),
    ports: [...new Set(ports.map(({ port }) => port))],
    // Docker also calls every container unhealthy that has a health check and does not run.
    ...(health === 'unhealthy' && status === 'running' && { unhealthy: healthOutput }),
    ...(error !== '' && status !== 'running' && { error }),
    bootMs,
    startedMs: container.startedMs,
    finishedMs: container.finishedMs,
  };
};

/** Returns the facts of a container. `bootMs` and `nowMs` are on the node's wall clock. */
export const containerFacts = (container: Container, bootMs: number, nowMs: number): UnitFacts => {
  const { unit, id, status, pid, restarts, memoryLimit, createdMs, startedMs, finishedMs } = container;
  // As in systemd, an event of an earlier boot has no time.
  const sinceBoot = (ms = 0): number | undefined => (ms > bootMs ? ms - bootMs : undefined);
  const state = stateOf(container, nowMs);
  return {
    unit,
    type: CONTAINER_TYPE,
    load: 'loaded',
    ...state,
    // Docker counts a restart when it schedules it, and systemd when it begins it.
    restarts: status === 'restarting' ? Math.max(0, restarts - 1) : restarts,
    mainPid: pid || undefined,
    invocation: `${id.slice(0, 20)}${(startedMs ?? 0).toString(16).padStart(12, '0')}`,
    ...(status === 'paused' && { isFrozen: true }),
    ...(ranOutOfMemory(state) && memoryLimit > 0 && { memory: { limit: memoryLimit, peak: memoryLimit } }),
    inactiveExitMs: sinceBoot(startedMs ?? createdMs),
    activeEnterMs: sinceBoot(startedMs),
    activeExitMs: sinceBoot(finishedMs),
    inactiveEnterMs: sinceBoot(finishedMs),
    stateChangeMs: sinceBoot(Math.max(createdMs ?? 0, startedMs ?? 0, finishedMs ?? 0)),
    ...(pid > 0 && { counters: container.counters }),
    container: detailsOf(container, bootMs),
  };
};

/** The facts of a container that Docker does not have. */
export const removedContainer = (unit: UnitName): UnitFacts => ({
  unit,
  type: CONTAINER_TYPE,
  load: 'not-found',
  ...STOPPED,
});

/** The facts of a container while Docker does not run, which by default ends all containers. */
export const containerWithoutDocker = (unit: UnitName): UnitFacts => ({
  ...removedContainer(unit),
  load: 'loaded',
  sub: NO_DAEMON,
});

/**
 * Generates the metrics of a simulated node: load, memory, disk and the counters of its services. They differ between
 * nodes and drift slowly. Each is a pure function of names and the world time, so reading one does not affect another.
 */
import type { NodeName } from '../../model/inventory.ts';

const MINUTE_MS = 60_000;

/** A number from 0 to 1 that is always the same for this text: FNV-1a, with its last bits mixed. */
const hashToFraction = (text: string): number => {
  const hash = [...text].reduce((sum, char) => Math.imul(sum ^ char.charCodeAt(0), 0x1000193), 0x811c9dc5);
  return (Math.imul(hash ^ (hash >>> 15), 0x85ebca6b) >>> 0) / 2 ** 32;
};

type Drift = {
  /** The usual value of each key lies between these. */
  readonly usual: readonly [low: number, high: number];
  /** How far the value moves away from the usual one. */
  readonly swing: number;
  /** How long a value stays constant. */
  readonly holdMs: number;
};

/** Adds two waves of different lengths, so that no period is visible. Each key has its own phase. */
const drift = (key: string, nowMs: number, { usual: [low, high], swing, holdMs }: Drift): number => {
  const phase = hashToFraction(`phase of ${key}`) * 100;
  const step = Math.floor(nowMs / holdMs + phase);
  return low + (high - low) * hashToFraction(key) + (swing * (Math.sin(step / 2) + Math.sin(step / 1.3))) / 2;
};

export const loadAt = (node: NodeName, nowMs: number): number =>
  drift(`load of ${node}`, nowMs, { usual: [0.35, 1.3], swing: 0.3, holdMs: MINUTE_MS / 2 });

/** The share of a node's memory that is in use. */
export const memoryAt = (node: NodeName, nowMs: number): number =>
  drift(`memory of ${node}`, nowMs, { usual: [0.25, 0.6], swing: 0.03, holdMs: MINUTE_MS });

/** The share of a node's disk that is in use. */
export const diskAt = (node: NodeName, nowMs: number): number =>
  drift(`disk of ${node}`, nowMs, { usual: [0.25, 0.65], swing: 0.005, holdMs: 5 * MINUTE_MS });

const MIB = 1024 ** 2;

/** The memory of a unit, in bytes. It is about the same on all nodes. */
export const unitMemoryAt = (node: NodeName, unit: string, nowMs: number): number =>
  Math.round(
    (20 + 500 * hashToFraction(unit) ** 2) *
      MIB *
      drift(`${unit} of ${node}`, nowMs, { usual: [0.8, 1.2], swing: 0.05, holdMs: MINUTE_MS }),
  );

/** Returns the busy time within `upMs`. The load is about the `usual` share, and swings by a third. */
const busyMs = (key: string, usual: number, upMs: number): number => {
  const waveMs = MINUTE_MS * (1 + hashToFraction(`wave of ${key}`));
  return usual * (0.5 + hashToFraction(key)) * (upMs + (waveMs / 3) * Math.sin(upMs / waveMs));
};

export const unitCpuMs = (node: NodeName, unit: string, upMs: number): number =>
  busyMs(`${unit} on ${node}`, 0.003 + 0.1 * hashToFraction(`cpu of ${unit}`) ** 3, upMs);

/** The time for which the cores of a node were busy since its boot, on average. */
export const nodeCpuMs = (node: NodeName, upMs: number): number => busyMs(`cpu of ${node}`, 0.2, upMs);

/** A documented number of at least this size is treated as a capacity, which is constant on all nodes. */
const CAPACITY_FROM = 1000;

/** Returns the number that a service on a node reports in a field, near the documented `example`. */
export const countAt = (node: NodeName, field: string, example: number, nowMs: number): number =>
  example >= CAPACITY_FROM
    ? example
    : Math.round(
        example *
          drift(`${field} of ${node}`, nowMs, { usual: [0.7, 1.3], swing: 0.08, holdMs: 2 * MINUTE_MS }),
      );

/** Each path with its average requests per second and duration, and the capability that its requests need. */
export const PATHS = [
  { path: '/api/v1/vms', rate: 9, usualMs: 35, capability: 'create-vms' },
  { path: '/api/v1/volumes', rate: 6, usualMs: 48, capability: 'volumes' },
  { path: '/api/v1/networks', rate: 3, usualMs: 27, capability: 'networks' },
  { path: '/api/v1/tokens', rate: 4, usualMs: 12, capability: 'authentication' },
];

/** The requests that a healthy node gets in this second of its uptime, and how long they take. */
export const requestsAt = (second: number) =>
  PATHS.map(({ path, rate, usualMs, capability }, index) => {
    const load = Math.sin(second / 40 + index);
    return {
      path,
      capability,
      count: Math.round(rate * (1 + 0.3 * load)),
      ms: Math.round(usualMs * (1 + 0.1 * load)),
    };
  });

/**
 * The recorded discovery output of a three-node web shop: Debian 12 with etcd, Patroni, HAProxy, nginx, dnsmasq and
 * Redis.
 */
import { readFileSync } from 'node:fs';
import type { NodeFindings } from '../../../src/discovery/node-findings.ts';
import { parseSockets, parseUnits } from '../../../src/discovery/node-queries.ts';

const recordedOutput = (node: string, kind: 'units' | 'sockets'): string =>
  readFileSync(new URL(`../../fixtures/shop/${node}.${kind}.txt`, import.meta.url), 'utf8');

/** Parses the output of each node, after `change` has edited it. */
export const recordedShopNodes = (
  change: (text: string, node: string) => string = (text) => text,
): NodeFindings[] =>
  ['node01', 'node02', 'node03'].map((node, index) => ({
    node,
    address: `10.77.0.1${index + 1}`,
    units: parseUnits(change(recordedOutput(node, 'units'), node)) ?? [],
    sockets: parseSockets(change(recordedOutput(node, 'sockets'), node)),
  }));

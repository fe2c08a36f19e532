/** Looks up known software, and replays the responses that were recorded from the real programs. */

import { readFileSync } from 'node:fs';
import {
  type KnownSoftware,
  knownSoftware,
  systemSoftware,
} from '../../src/config/topology/known-software.ts';
import { systemClock } from '../../src/lib/clock.ts';
import { COMMAND_TIMEOUT_MS, isHttp } from '../../src/model/checks/kinds.ts';
import type { ProbeResult } from '../../src/model/observation.ts';
import type { CheckSpec } from '../../src/model/topology.ts';
import { probeCommand } from '../../src/observe/checks/command.ts';
import { readDnsResponse } from '../../src/observe/checks/dns.ts';
import { readReply } from '../../src/observe/checks/http-response.ts';
import { type HandshakeCheck, handshakeOf } from '../../src/observe/checks/prober.ts';

/** The software of the unit with this name; throws if there is none. */
export const knownSoftwareNamed = (name: string): KnownSoftware => {
  const software = knownSoftware(`${name}.service`) ?? systemSoftware(`${name}.service`);
  if (software === undefined) throw new Error(`${name} is not known`);
  return software;
};

type RecordedCommand = { readonly exit: number; readonly stdout: string; readonly stderr: string };

/** A fixture. An HTTP response has a status, a command has an exit code, and binary data is in base64. */
type RecordedResponse = {
  /** The name of the program, then its version. */
  readonly software: string;
  readonly request: string;
  /** The program's condition during the recording, in words. */
  readonly state?: string;
  /** The program was unhealthy. */
  readonly unhealthy?: true;
  /** Why this response does not reveal that the program was unhealthy. */
  readonly limitation?: string;
  /** The program was healthy, but denied the console access. */
  readonly refused?: true;
} & (
  | RecordedCommand
  | { readonly status: number; readonly body: string }
  | { readonly body: string }
  | { readonly base64: string }
);

export const loadRecordedResponse = (name: string): RecordedResponse =>
  JSON.parse(readFileSync(new URL(`../fixtures/known/${name}.json`, import.meta.url), 'utf8'));

const isHandshakeCheck = (check: CheckSpec): check is HandshakeCheck & CheckSpec =>
  ['ldap', 'line', 'mariadb', 'mongodb', 'mqtt', 'mysql', 'postgresql'].includes(check.kind);

/** Interprets the response as the probe of the check does. */
const readRecorded = async (check: CheckSpec, recorded: Exclude<RecordedResponse, RecordedCommand>) => {
  if (isHandshakeCheck(check))
    return handshakeOf(check).read(
      'base64' in recorded ? Buffer.from(recorded.base64, 'base64') : Buffer.from(recorded.body),
    );
  // Each DNS query was sent with the id 1.
  const isDns = check.kind === 'dns' && 'base64' in recorded;
  const dnsResult = isDns ? readDnsResponse(Buffer.from(recorded.base64, 'base64'), 1, check) : undefined;
  if (dnsResult?.response) return { response: dnsResult.response, failure: dnsResult.failure };
  if (!isHttp(check) || !('status' in recorded)) throw new Error(`${check.id} does not ask for this`);
  return readReply(check, { ...recorded, statusText: '', body: Buffer.from(recorded.body) });
};

/** The exit code of a command that was killed when its time was up. */
const EXIT_KILLED = 137;

const replay = (check: CheckSpec, { exit, stdout, stderr }: RecordedCommand): Promise<ProbeResult> => {
  if (check.kind !== 'command') throw new Error(`${check.id} runs no command`);
  const durationMs = exit === EXIT_KILLED ? COMMAND_TIMEOUT_MS : 1;
  const runResult = {
    ok: true,
    exitCode: exit,
    stdout: `plasmatop:begin\n${stdout}`,
    stderr,
    durationMs,
    truncated: false,
  } as const;
  return probeCommand(check, { runLine: async () => runResult }, systemClock, new AbortController().signal);
};

export const recordedResult = async (check: CheckSpec, name: string): Promise<ProbeResult> => {
  const recorded = loadRecordedResponse(name);
  if ('exit' in recorded) return replay(check, recorded);
  const { response, failure } = await readRecorded(check, recorded);
  const common = { atMs: 0, phases: { totalMs: 1 }, response };
  return failure === undefined ? { ...common, ok: true } : { ...common, ok: false, failure };
};

/** Looks up known software for tests, and reads what it has really answered. */
import { readFileSync } from 'node:fs';
import { type KnownSoftware, knownSoftware } from '../../src/config/topology/known-software.ts';
import { systemClock } from '../../src/lib/clock.ts';
import { COMMAND_TIMEOUT_MS, isHttp } from '../../src/model/checks/kinds.ts';
import type { ProbeResult } from '../../src/model/observation.ts';
import type { CheckSpec } from '../../src/model/topology.ts';
import { probeCommand } from '../../src/observe/checks/command.ts';
import { readDnsResponse } from '../../src/observe/checks/dns.ts';
import { readReply } from '../../src/observe/checks/http-response.ts';
import { type HandshakeCheck, handshakeOf } from '../../src/observe/checks/prober.ts';

/** The software of the unit with this name; throws if there is none. */
export const known = (name: string): KnownSoftware => {
  const software = knownSoftware(`${name}.service`);
  if (software === undefined) throw new Error(`${name} is not known`);
  return software;
};

type Ran = { readonly exit: number; readonly stdout: string; readonly stderr: string };

/** An answer over HTTP has a status, and that of a command an exit code. One that is no text is kept in base64. */
type Recorded = {
  /** The name of the program, then its version. */
  readonly software: string;
  readonly request: string;
  /** The program was not well. */
  readonly sick?: true;
  /** Why this answer does not show that the program was sick. */
  readonly unseen?: string;
  /** The program was well, but did not let the console ask. */
  readonly refused?: true;
} & (
  | Ran
  | { readonly status: number; readonly body: string }
  | { readonly body: string }
  | { readonly base64: string }
);

export const recordedAs = (name: string): Recorded =>
  JSON.parse(readFileSync(new URL(`../fixtures/known/${name}.json`, import.meta.url), 'utf8'));

const speaksItsOwn = (check: CheckSpec): check is HandshakeCheck & CheckSpec =>
  ['ldap', 'line', 'mariadb', 'mongodb', 'mqtt', 'mysql', 'postgresql'].includes(check.kind);

/** Reads the answer as the probe of the check does. */
const readRecorded = async (check: CheckSpec, recorded: Exclude<Recorded, Ran>) => {
  if (speaksItsOwn(check))
    return handshakeOf(check).read(
      'base64' in recorded ? Buffer.from(recorded.base64, 'base64') : Buffer.from(recorded.body),
    );
  // Each question was sent with the id 1.
  const isDns = check.kind === 'dns' && 'base64' in recorded;
  const read = isDns ? readDnsResponse(Buffer.from(recorded.base64, 'base64'), 1, check) : undefined;
  if (read?.response) return { response: read.response, failure: read.failure };
  if (!isHttp(check) || !('status' in recorded)) throw new Error(`${check.id} does not ask for this`);
  return readReply(check, { ...recorded, statusText: '', body: Buffer.from(recorded.body) });
};

/** The exit code of a command that was killed when its time was up. */
const KILLED = 137;

const replay = (check: CheckSpec, { exit, stdout, stderr }: Ran): Promise<ProbeResult> => {
  if (check.kind !== 'command') throw new Error(`${check.id} runs no command`);
  const durationMs = exit === KILLED ? COMMAND_TIMEOUT_MS : 1;
  const ran = {
    ok: true,
    exitCode: exit,
    stdout: `plasmatop:begin\n${stdout}`,
    stderr,
    durationMs,
    truncated: false,
  } as const;
  return probeCommand(check, { runLine: async () => ran }, systemClock, new AbortController().signal);
};

export const recordedResult = async (check: CheckSpec, name: string): Promise<ProbeResult> => {
  const recorded = recordedAs(name);
  if ('exit' in recorded) return replay(check, recorded);
  const { response, failure } = await readRecorded(check, recorded);
  const common = { atMs: 0, phases: { totalMs: 1 }, response };
  return failure === undefined ? { ...common, ok: true } : { ...common, ok: false, failure };
};

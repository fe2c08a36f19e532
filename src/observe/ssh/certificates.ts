/** Finds an expired certificate among those that ssh logs in with. A node refuses it without saying why. */

import type { Clock } from '../../lib/clock.ts';
import type { SshFailure } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { Destination } from './argv.ts';
import { effectiveSsh } from './effective.ts';
import { runProcess } from './run.ts';

const TIMEOUT_MS = 5000;
const MAX_BYTES = 256 * 1024;
/** `exec`, because only the process that was started is killed: an agent that does not answer must not outlive it. */
const ASK_AGENT = `SSH_AUTH_SOCK=\${1:-$SSH_AUTH_SOCK} exec ssh-add -L`;
/** Describes the certificates of the agent, which come first, and those in the files. */
const DESCRIBE =
  '{ printf "%s\\n" "$1"; shift; [ $# = 0 ] || cat -- "$@"; } 2>/dev/null | ssh-keygen -L -f -';

type Certificate = { readonly id: string; readonly endsMs: number; readonly ends: string };

/** Parses the output of `ssh-keygen -L`; its times are local. */
const parseCertificates = (text: string): readonly Certificate[] =>
  [...text.matchAll(/^ +Key ID: "(.*)"\n.*\n +Valid: (.*)$/gmu)].map(([, id = '', valid = '']) => {
    const ends = /\b(?:to|before) (\S+)$/u.exec(valid)?.[1];
    const endsMs = ends === undefined ? Infinity : Date.parse(ends);
    return { id: sanitiseLine(id, 80), endsMs, ends: sanitiseLine(ends ?? '', 40).replace('T', ' ') };
  });

/** Adds the expired certificate to a refused login, if there is no other one. Never rejects. */
export const withExpiredCertificate = async (
  failure: SshFailure,
  destination: Destination,
  clock: Clock,
  signal?: AbortSignal,
): Promise<SshFailure> => {
  const effective = await effectiveSsh(destination, clock, signal);
  if (failure.kind !== 'auth' || !effective.ok) return failure;
  const { identityAgent = '', certificateFiles } = effective.ssh;
  const options = { timeoutMs: TIMEOUT_MS, maxBytes: MAX_BYTES, clock, signal };
  const agent = await runProcess('sh', ['-c', ASK_AGENT, 'sh', identityAgent], options);
  const held = agent.stdout.split('\n').filter((line) => /^\S+-cert-v\d\d@/u.test(line));
  const argv = ['-c', DESCRIBE, 'sh', held.join('\n'), ...certificateFiles];
  const ran = await runProcess('sh', argv, options);
  const certificates = parseCertificates(ran.stdout);
  const last = certificates.toSorted((one, other) => one.endsMs - other.endsMs).at(-1);
  if (last === undefined || !(last.endsMs <= clock.now())) return failure;
  // The login may have failed for another reason, and the certificate be a forgotten one.
  return {
    ...failure,
    detail: `${failure.detail.replace(/\.$/u, '')}; your ssh certificate "${last.id}" expired on ${last.ends}`,
    remedy: `get a new certificate from its authority; if the login needs none: ${failure.remedy}`,
  };
};

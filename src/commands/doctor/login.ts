/** Checks the connection to a node: its name, the ssh settings, the login and the host key. */
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import type { Config } from '../../config/types.ts';
import { codeOf } from '../../lib/error-code.ts';
import { hostPort } from '../../model/checks/kinds.ts';
import { type ClusterNode, sshArgumentsText, THIS_HOST } from '../../model/inventory.ts';
import type { SshFailure } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { type EffectiveSsh, effectiveSsh } from '../../observe/ssh/effective-config.ts';
import type { LoginResult } from '../../observe/ssh/login-test.ts';
import type { SshPool } from '../../observe/ssh/pool.ts';
import { waitAtMost } from '../../observe/ssh/wait.ts';
import type { CommandContext } from '../command.ts';
import { type CheckResult, failed, ok, skipped, warning } from './check-result.ts';

const LOOKUP_MS = 5000;

/** Looks the node's address up with this host's resolver. `isNeeded`: the checks do not go over ssh. */
export const nameResult = async (
  { address, name }: ClusterNode,
  { clock, stopped }: CommandContext,
  isNeeded: boolean,
): Promise<CheckResult> => {
  if (isIP(address) !== 0) return ok('name', `${address}, an address`);
  const startedMs = clock.monotonic();
  const remedy = `correct "address:" of ${name}, or add the name to DNS or /etc/hosts`;
  try {
    const result = await waitAtMost(lookup(address, { all: true }), LOOKUP_MS, stopped);
    const ms = clock.monotonic() - startedMs;
    return result.kind === 'value'
      ? ok('name', `${address} is ${result.value.map((one) => one.address).join(', ')}`, ms)
      : failed('name', `the resolver did not answer for ${address}`, remedy, ms);
  } catch (error) {
    if (!isNeeded) return ok('name', `${address} is not known here: its checks go over ssh`);
    const code = codeOf(error) || String(error);
    return failed('name', `cannot resolve ${address} (${code})`, remedy, clock.monotonic() - startedMs);
  }
};

const routeText = (ssh: EffectiveSsh): string => {
  const destination = `${ssh.user}@${hostPort(ssh.hostName, ssh.port)}`;
  if (ssh.jump !== undefined) return `${destination} through ${ssh.jump}`;
  return ssh.proxied ? `${destination} through a ProxyCommand` : destination;
};

/** Returns the manual fix for a failed login, as a command for this node where possible. */
const remedyOf = (
  failure: SshFailure,
  node: ClusterNode,
  effectiveSettings: EffectiveSsh,
  config: Config,
): string => {
  const flags = config.ssh.configFile === undefined ? '' : `-F ${config.ssh.configFile} `;
  const knownHostsName =
    effectiveSettings.hostKeyAlias ??
    (effectiveSettings.port === 22
      ? effectiveSettings.hostName
      : `[${effectiveSettings.hostName}]:${effectiveSettings.port}`);
  const [file] = effectiveSettings.knownHosts;
  const fileFlag = file === undefined ? '' : `-f ${file} `;
  if (failure.atJump === true) return failure.remedy;
  switch (failure.kind) {
    case 'host-key-changed':
      return `find out why; if the node was rebuilt: ssh-keygen ${fileFlag}-R '${knownHostsName}'`;
    case 'host-key-unknown':
      return `connect once manually and compare the fingerprint: ssh ${flags}${sshArgumentsText(node)}`;
    case 'auth':
      return `install your key there: ssh-copy-id ${flags}${sshArgumentsText(node)}; or run ssh-add, if your key has a passphrase`;
    default:
      return failure.remedy;
  }
};

const isAboutHostKey = ({ kind, atJump }: SshFailure): boolean =>
  atJump !== true && (kind === 'host-key-changed' || kind === 'host-key-unknown');

const hostKeyResult = ({ hostKey, knownFrom, failure }: LoginResult, remedy: string): CheckResult => {
  const keyText = hostKey ?? 'the node presented no host key';
  if (failure !== undefined && isAboutHostKey(failure))
    return failed('host key', `${keyText}: ${failure.detail}`, remedy);
  if (hostKey === undefined) return skipped('host key', keyText);
  return knownFrom === undefined
    ? warning('host key', `${keyText}: not verified by ssh`, 'set StrictHostKeyChecking yes in ssh_config')
    : ok('host key', `${keyText}, known from ${sanitiseLine(knownFrom, 120)}`);
};

/** Logs in once, over a connection of its own. `isLoggedIn` says whether commands can be sent to the node. */
export const loginResults = async (
  node: ClusterNode,
  config: Config,
  context: CommandContext,
  connections: SshPool,
): Promise<{ readonly findings: readonly CheckResult[]; readonly isLoggedIn: boolean }> => {
  const { clock, stopped } = context;
  const target = node.ssh;
  if (!config.ssh.enabled || target === undefined) {
    return { findings: [ok('ssh', 'not used: only its endpoints are checked')], isLoggedIn: false };
  }
  if (target === THIS_HOST) return { findings: [ok('ssh', 'not used: it is this host')], isLoggedIn: true };
  const { configFile, user } = config.ssh;
  const options = [...(node.sshOptions ?? []), ...config.ssh.options];
  const effectiveSettings = await effectiveSsh({ target, options, configFile, user }, clock, stopped);
  if (!effectiveSettings.ok) {
    const remedy = 'correct ssh_config or the ssh section of the configuration';
    return { findings: [failed('ssh', effectiveSettings.reason, remedy)], isLoggedIn: false };
  }
  const { ssh } = effectiveSettings;
  const login = await connections.testLogin(node.name, stopped);
  const { failure, durationMs } = login;
  const remedy = failure === undefined ? '' : remedyOf(failure, node, ssh, config);
  const hostKey = hostKeyResult(login, remedy);
  if (failure === undefined)
    return { findings: [ok('ssh', routeText(ssh), durationMs), hostKey], isLoggedIn: true };
  const problem = `${routeText(ssh)}: ${failure.detail}`;
  const advice = isAboutHostKey(failure) ? 'see host key below' : remedy;
  return { findings: [failed('ssh', problem, advice, durationMs), hostKey], isLoggedIn: false };
};

/** Delivers alerts by the terminal's bell, by desktop notifications, and by `notify.command`. */
import { dirname } from 'node:path';
import type { App } from '../../app/app.ts';
import { canPlaceCursor } from '../../app/terminal/terminal-control.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { CommandContext } from '../command.ts';
import { type Alert, NO_ALERTS, nextAlert } from './alerts.ts';

const COMMAND_TIMEOUT_MS = 10_000;
const REASON_CHARS = 100;

/** Wraps escape sequences so that tmux passes them to the outer terminal, provided `allow-passthrough` is on. */
const throughTmux = (text: string): string =>
  `\u001bPtmux;${text.replaceAll('\u001b', '\u001b\u001b')}\u001b\\`;

/** Returns a bell, OSC 9 (iTerm2, Windows Terminal) and OSC 777 (urxvt, foot). Terminals ignore unknown codes. */
const terminalAlert = ({ sentence: text }: Alert, cluster: string, isInTmux: boolean): string => {
  const osc9 = `\u001b]9;${cluster}: ${text}\u0007`;
  const osc777 = `\u001b]777;notify;plasmatop ${cluster};${text.replaceAll(';', ',')}\u0007`;
  return `\u0007${isInTmux ? throughTmux(osc9 + osc777) : osc9 + osc777}`;
};

/** Runs the operator's command; resolves with the reason if it fails. */
const runCommand = async (
  file: string,
  args: readonly string[],
  variables: Readonly<Record<string, string>>,
  cwd: string,
): Promise<string | undefined> => {
  const { execa } = await import('execa');
  const result = await execa(file, args, {
    cwd,
    env: variables,
    stdin: 'ignore',
    stdout: 'ignore',
    timeout: COMMAND_TIMEOUT_MS,
    reject: false,
  });
  return result.failed ? sanitiseLine(result.stderr || (result.shortMessage ?? ''), REASON_CHARS) : undefined;
};

/** Sends alerts as the cluster changes. Returns a function that unsubscribes. */
export const startAlerts = (
  { store, config }: App,
  { env, stdout, stopped }: CommandContext,
): (() => void) => {
  let alertState = NO_ALERTS;
  return store.subscribe(({ cluster, inventory }, before) => {
    if (cluster === before.cluster) return;
    const decision = nextAlert(alertState, cluster);
    alertState = decision.state;
    const { alert } = decision;
    if (alert === undefined) return;
    const { notify, file: configFile = '/' } = config();
    if (notify.terminal && stdout.isTTY && canPlaceCursor(env.TERM))
      stdout.write(terminalAlert(alert, inventory.cluster, env.TMUX !== undefined));
    const [file, ...args] = notify.command;
    if (file === undefined) return;
    const variables = {
      PLASMATOP_CLUSTER: inventory.cluster,
      PLASMATOP_VERDICT: alert.verdict,
      PLASMATOP_SUMMARY: alert.sentence,
      PLASMATOP_USER_IMPACT: alert.users,
      PLASMATOP_CAUSE: alert.cause,
    };
    // The command runs in the folder of the configuration. In the current one, a relative path could name any file.
    void runCommand(file, args, variables, dirname(configFile)).then((failure) => {
      if (failure === undefined || stopped.aborted) return;
      store.dispatch({ kind: 'notice', text: `notify.command failed: ${failure}`, tone: 'bad' });
    });
  });
};

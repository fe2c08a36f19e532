/**
 * Names and describes a drain, which takes one server out of a load balancer for the time of an action, so that it
 * gets no new requests.
 */
import type { Drain, HaproxyDrain } from './drain-schema.ts';
import { remoteCommand } from './text/shell-quote.ts';

/** The longest wait for open requests and connections, and for the balancer's own check after the action, ms. */
export const DRAIN_WAIT_MS = 30_000;

/** Ends the names of all servers of one balancer. */
export const balancerSuffix = (balancer: { readonly service: string; readonly node: string }): string =>
  ` in ${balancer.service} on ${balancer.node}`;

export const haproxyDrainName = (
  backend: string,
  server: string,
  balancer: Parameters<typeof balancerSuffix>[0],
): string => `${backend}/${server}${balancerSuffix(balancer)}`;

/** Returns the line of HAProxy's runtime API that drains the server, or puts it back. */
export const stateCommand = ({ backend, server }: HaproxyDrain, state: 'drain' | 'ready'): string =>
  `set server ${backend}/${server} state ${state}`;

/** Returns the line that puts the server back. A weight of 100 % is the one in the configuration. */
export const restoreCommand = (drain: HaproxyDrain): string =>
  drain.ends?.includes('weight')
    ? `set server ${drain.backend}/${drain.server} weight 100%; ${stateCommand(drain, 'ready')}`
    : stateCommand(drain, 'ready');

/** Returns the lines that are sent to drain the server and to put it back, each after the name of its node. */
export const drainCommandLines = (drain: Drain): readonly string[] => {
  const lines =
    drain.kind === 'commands'
      ? [drain.run, drain.undo].map((command) => `${drain.node}$ ${remoteCommand(command)}`)
      : [stateCommand(drain, 'drain'), restoreCommand(drain)].map(
          (line) => `HAProxy on ${drain.node}: ${line}`,
        );
  return drain.isLeftOver ? lines.slice(1) : lines;
};

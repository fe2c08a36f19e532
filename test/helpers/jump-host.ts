/** Starts a node behind a jump host, both real SSH servers, for the running test. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { type SshServer, type SshServerOptions, startSshServer } from './ssh-server.ts';

export type NodeBehindJumpHost = {
  /** An ssh_config with the hosts `node01`, `jump` and `outer`, which is the same server as `jump`. */
  readonly configFile: string;
  readonly jump: SshServer;
  readonly node: SshServer;
};

/** `proxySetting` is the line of ssh_config that leads to the node; `CONFIG` stands for the path of that file. */
export const startNodeBehindJumpHost = async (
  options: SshServerOptions,
  proxySetting = 'ProxyJump jump',
  nodeOptions: SshServerOptions = {},
): Promise<NodeBehindJumpHost> => {
  const jump = await startSshServer({ ...options, forwards: true });
  onTestFinished(jump.close);
  const node = await startSshServer(nodeOptions);
  onTestFinished(node.close);
  const configFile = join(node.directory, 'both');
  const sections = [
    `${readFileSync(node.configFile, 'utf8')}\n  ${proxySetting.replaceAll('CONFIG', configFile)}`,
    readFileSync(jump.configFile, 'utf8').replace('Host node01', 'Host jump outer'),
  ];
  writeFileSync(configFile, `${sections.join('\n')}\n`);
  return { configFile, jump, node };
};

/** Talks to the site's HAProxy behind the back of the console. */

import { onHost, sh } from '../../hosts.ts';

export const allowDraining = () => sh('node01', 'usermod -aG haproxy ops');

/** Sends a line to HAProxy's runtime API, and resolves with the response. */
export const tellHaproxy = (line: string): Promise<string> => {
  const query = `s.connect("/run/haproxy/admin.sock"); s.send(b"${line}\\n"); print(s.makefile().read())`;
  return onHost('node01', 'python3', '-c', `import socket; s = socket.socket(socket.AF_UNIX); ${query}`);
};

/** Returns HAProxy's status of a web server, such as UP or DRAIN. */
export const serverStatus = async (node: string): Promise<string | undefined> =>
  (await tellHaproxy('show stat'))
    .split('\n')
    .find((line) => line.startsWith(`web,${node},`))
    ?.split(',')[17];

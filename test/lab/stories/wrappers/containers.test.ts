/** Watches and restarts the containers of a real Docker. Only the account viewer may use Docker. */
import { readFileSync } from 'node:fs';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import {
  EXIT_NOT_CONFIRMED,
  onHost,
  operatorWithConfig,
  operatorWithoutConfig,
  pressAndConfirm,
  sh,
  temporaryDirectory,
  unitProperty,
  waitForStatusHeadline,
} from '../../hosts.ts';

const NODE = 'node01';
const SECRET = 'value-that-stays-on-the-node';

const newOperator = (directory = temporaryDirectory()) =>
  operatorWithoutConfig(['--nodes', `viewer@${NODE}`], directory);

const writeHostFile = (path: string, text: string): Promise<string> =>
  onHost(NODE, 'sh', '-c', 'mkdir -p "$(dirname "$0")"; printf %s "$1" >"$0"', path, text);

const COMMON = {
  image: 'base',
  volumes: ['/usr:/usr:ro', '.:/app:ro'],
  environment: { TOKEN: SECRET, RELEASE: '$RELEASE' },
  stop_signal: 'SIGKILL',
};
const SERVER = { ...COMMON, command: 'busybox httpd -f -p 8000 -h /etc', restart: 'unless-stopped' };
/** It works as long as its project's folder has the file `queue`. */
const WORKER = {
  ...COMMON,
  command: [
    'sh',
    '-c',
    'while [ -e /app/queue ]; do sleep .2; done; echo ERROR the queue is missing; exit 3',
  ],
  restart: 'on-failure:1',
};

/** Deploys these services of the project, or all. */
const deploy = (release: number, names: readonly string[] = []): Promise<string> =>
  sh(
    NODE,
    `cd /srv/shop; RELEASE=${release} docker compose --progress quiet up -d --wait ${names.join(' ')}`,
  );

const startProject = async (services: object): Promise<void> => {
  await writeHostFile('/srv/shop/compose.yaml', JSON.stringify({ services }));
  await sh(
    NODE,
    'touch /srv/shop/queue; systemctl enable --now docker.socket docker containerd; docker import /opt/image.tar base',
  );
  await deploy(1);
};

const startTimeOf = (name: string): Promise<string> =>
  onHost(NODE, 'docker', 'inspect', '-f', '{{.State.StartedAt}}', name);

it('names a container that has exited, shows its log and restarts it, and never reads its environment', async () => {
  await startProject({ web: { ...SERVER, ports: ['8080:8000'] }, worker: WORKER });
  await sh(NODE, 'rm /srv/shop/queue; docker wait shop-worker-1');
  const directory = temporaryDirectory();
  const operator = newOperator(directory);
  await waitForStatusHeadline(operator, /shop-worker is down on node01: failed, exit 3/u);
  expect((await operator.run('logs', 'shop-worker')).stdout).toContain('the queue is missing');
  expect((await operator.run('wait')).stdout).toContain('docker restart shop-worker-1');

  const session = await operator.open();
  await session.until(/cause +shop-worker on node01 .*the queue is missing/u);
  await session.press('L');
  await session.until(/LOG shop-worker.*\n.*the queue is missing/u);
  await session.press('esc');
  await sh(NODE, 'touch /srv/shop/queue');
  await pressAndConfirm(session, 'r', 'Restart shop-worker');
  await expect.poll(() => operator.audit().at(-1)).toMatchObject({ phase: 'outcome', outcome: 'succeeded' });

  expect(session.output()).not.toContain(SECRET);
  expect(await execa('grep', ['-rl', SECRET, directory], { reject: false })).toMatchObject({ exitCode: 1 });
});

it('watches containers behind the read-only filter, and restarts none there or in read-only mode', async () => {
  await startProject({ web: { ...SERVER, ports: ['8080:8000'] }, worker: WORKER });
  const startTime = await startTimeOf('shop-web-1');
  const restart = ['restart', `shop-web@${NODE}`, '--confirm', 'shop-web'];
  expect((await newOperator().run(...restart, '--read-only')).exitCode).toBe(EXIT_NOT_CONFIRMED);

  const filter = readFileSync(new URL('../../../../share/plasmatop-read-only', import.meta.url), 'utf8');
  await writeHostFile('/usr/local/bin/plasmatop-read-only', filter);
  await sh(
    NODE,
    `chmod +x /usr/local/bin/plasmatop-read-only; rm /srv/shop/queue
    sed -i 's|^|restrict,command="/usr/local/bin/plasmatop-read-only" |' /home/viewer/.ssh/authorized_keys`,
  );
  // The filter refuses discovery.
  const services = ['shop-web', 'shop-worker'].map((name) => ({ name, unit: `docker/${name}-1` }));
  const topology = { 'topology.yaml': JSON.stringify({ name: 'shop', services }) };
  const operator = operatorWithConfig(`topology: topology.yaml\nnodes: [${NODE}]`, topology, 'user: viewer');
  await expect.poll(async () => (await operator.status()).headline.cause).toContain('the queue is missing');
  expect((await operator.run(...restart)).exitCode).not.toBe(0);
  expect(await startTimeOf('shop-web-1')).toBe(startTime);
});

it('does not start a stopped Docker through its socket', async () => {
  await startProject({ web: SERVER });
  const operator = newOperator();
  const session = await operator.open();
  await session.until(/shop-web/u);
  await sh(NODE, 'systemctl stop docker.service');
  await session.until(/Docker is down/u);
  await operator.run('status');
  await operator.run('logs', 'shop-web');
  expect(await onHost(NODE, 'systemctl', 'is-active', 'docker.socket')).toBe('active');
  expect(await unitProperty(NODE, 'docker', 'ActiveState')).toBe('inactive');
  await session.until(/Docker is down on node01: stopped.*next +(?:re)?start docker/su);
});

it('stays healthy while 30 containers are replaced, six at a time', async () => {
  const healthcheck = { test: 'busybox wget -qO /dev/null 127.0.0.1:8000/passwd', interval: '10s' };
  const services = Array.from({ length: 30 }, (_, index) => [
    `s${index}`,
    {
      ...SERVER,
      ...(index % 3 === 0 && { ports: [`${9000 + index}:8000`] }),
      ...(index % 5 === 0 && { healthcheck }),
    },
  ]);
  await startProject(Object.fromEntries(services));
  const session = await newOperator().open();
  const healthy = healthyPattern({ services: 34, nodes: 1 });
  await session.until(healthy);
  const headlines = new Set<string>();
  session.terminal.onWriteParsed(() => headlines.add(session.screen()[1] ?? ''));
  // Compose stops all containers before it starts any. With 30 at once, a busy host has a real outage of over 20 s.
  const names = services.map(([name]) => String(name));
  for (let first = 0; first < names.length; first += 6) await deploy(2, names.slice(first, first + 6));
  expect([...headlines].filter((text) => text !== '' && !healthy.test(text))).toEqual([]);
});

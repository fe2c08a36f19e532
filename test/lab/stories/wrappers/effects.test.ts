/** Acts on programs whose exit code hides a failure, and on Docker, whose containers no unit dependency shows. */
import { expect, it } from 'vitest';
import { lab, type OperatorHost, onHost, operatorWithoutConfig, sh, unitProperty } from '../../hosts.ts';

const NODE = 'node01';
const newOperator = (): OperatorHost => operatorWithoutConfig(['--nodes', NODE]);

/** Writes a file on the host. */
const writeHostFile = (path: string, ...lines: readonly string[]): Promise<string> =>
  onHost(NODE, 'sh', '-c', 'mkdir -p "$(dirname "$0")"; printf "%s\\n" "$@" >"$0"', path, ...lines);

/** Runs an action, and returns the first and the last object of its JSON: the plan and the end. */
const runAction = async (operator: OperatorHost, ...args: readonly string[]) => {
  const lines = (await operator.run(...args, '--json')).stdout.split('\n');
  return { plan: JSON.parse(lines[0] ?? ''), end: JSON.parse(lines.at(-1) ?? '') };
};

/** Reloads a service, and returns the final JSON object of the command. */
const reload = async (operator: OperatorHost, name: string) =>
  (await runAction(operator, 'systemctl', 'reload', `${name}@${NODE}`, '--confirm', name)).end;

const fetchPage = (): Promise<string> => onHost(NODE, 'curl', '-s', 'localhost');

/** Runs Python code in a unit of its own, and waits until `ss` lists a socket that fits the filter. */
const holdSocket = async (code: string, filter: string): Promise<void> => {
  await onHost(NODE, 'systemd-run', 'python3', '-c', `import socket, time; ${code}; time.sleep(900)`);
  await expect.poll(() => sh(NODE, `ss -H -t -p ${filter}`)).toContain('python3');
};

/** Occupies port 8090, so that no server can bind it. */
const holdPort = () => holdSocket("s = socket.create_server(('', 8090))", '-l sport :8090');

/** An unfinished request keeps the present worker alive after a reload. */
const holdRequest = () =>
  holdSocket("s = socket.create_connection(('127.0.0.1', 80)); s.send(b'GET / HTTP/1.1\\r\\n')", 'dport :80');

const allowSystemctl = () =>
  writeHostFile('/etc/sudoers.d/all', 'ops ALL=(root) NOPASSWD: /usr/bin/systemctl');

it('distinguishes a successful HAProxy reload from one that cannot bind its port', async () => {
  const writeHaproxyConfig = (...more: readonly string[]) =>
    writeHostFile(
      '/etc/haproxy/haproxy.cfg',
      ...['defaults', ' mode http', ' timeout client 9m', ' timeout server 5s', ' timeout connect 5s'],
      ...['frontend web', ' bind :80', ' http-request return status 200', ...more],
    );
  await allowSystemctl();
  await writeHaproxyConfig();
  await sh(NODE, 'systemctl enable --now haproxy');
  const operator = newOperator();
  await holdRequest();
  expect(await reload(operator, 'haproxy')).toMatchObject({ outcome: 'succeeded', exitCode: 0 });
  // The main process, the new worker, and the old one with its request.
  expect(await onHost(NODE, 'pgrep', '-c', 'haproxy')).toBe('3');

  await holdPort();
  await writeHaproxyConfig(' bind :8090');
  expect(await reload(operator, 'haproxy')).toMatchObject({
    outcome: 'failed',
    exitCode: 1,
    message: expect.stringContaining('Reload failed!'),
  });
  expect(await unitProperty(NODE, 'haproxy', 'ReloadResult')).toBe('success');
});

it('reports no success for a reload that nginx ignores, or that terminates Apache', async () => {
  const writeSite = (listen: string, text: string) =>
    writeHostFile(
      '/etc/nginx/conf.d/a.conf',
      `server { listen ${listen}; client_header_timeout 9m; return 200 ${text}; }`,
    );
  await allowSystemctl();
  await writeSite('80', 'one');
  await sh(NODE, 'rm /etc/nginx/sites-enabled/default; systemctl enable --now nginx');
  const operator = newOperator();
  await holdRequest();
  await writeSite('80', 'two');
  expect(await reload(operator, 'nginx')).toMatchObject({ outcome: 'succeeded', exitCode: 0 });
  expect(await fetchPage()).toBe('two');
  expect(await onHost(NODE, 'pgrep', '-a', 'nginx')).toContain('is shutting down');

  await writeSite('127.0.0.1:80', 'three');
  expect(await reload(operator, 'nginx')).toMatchObject({ outcome: 'unverified', exitCode: 3 });
  expect(await fetchPage()).toBe('two');
  expect(operator.audit().at(-1)).toMatchObject({ phase: 'outcome', outcome: 'unverified' });

  await sh(NODE, 'systemctl disable --now nginx; systemctl enable --now apache2');
  const secondOperator = newOperator();
  expect(await reload(secondOperator, 'apache2')).toMatchObject({ outcome: 'succeeded' });
  await holdPort();
  await sh(NODE, 'echo Listen 8090 >>/etc/apache2/ports.conf');
  expect(await reload(secondOperator, 'apache2')).toMatchObject({ exitCode: 1 });
  expect(await unitProperty(NODE, 'apache2', 'ActiveState')).toBe('failed');
});

it('refuses to reload or restart Apache with a syntax error, and names the file and the line', async () => {
  await sh(NODE, 'systemctl enable --now apache2; echo Bogus on >/etc/apache2/conf-enabled/typo.conf');
  const pid = await unitProperty(NODE, 'apache2', 'MainPID');
  const operator = newOperator();
  for (const verb of ['reload', 'restart'])
    expect((await runAction(operator, verb, 'apache2', '--confirm', 'apache2')).end).toMatchObject({
      outcome: 'refused',
      message: expect.stringMatching(
        /line 1 of \/etc\/apache2\/conf-enabled\/typo\.conf: Invalid command 'Bogus'/u,
      ),
    });
  expect(await unitProperty(NODE, 'apache2', 'MainPID')).toBe(pid);
});

it('lists the containers that a restart of Docker stops, and requires the typed name', async () => {
  await allowSystemctl();
  await sh(NODE, 'systemctl enable --now docker; tar -C /usr -c bin/busybox | docker import - box');
  const id = await sh(NODE, 'docker run -d --network host --stop-signal KILL box /bin/busybox sleep 900');
  const runningContainers = () => onHost(NODE, 'docker', 'ps', '-q');
  const operator = newOperator();
  const { plan, end } = await runAction(operator, 'restart', `docker@${NODE}`, '--yes');
  expect(plan).toMatchObject({
    confirmationText: 'docker',
    steps: [
      {
        hazards: [expect.stringContaining('containers')],
        effects: [expect.stringContaining(id.slice(0, 12))],
      },
    ],
  });
  expect(end).toMatchObject({ outcome: 'unconfirmed' });
  expect(await runningContainers()).toBe(id.slice(0, 12));

  await runAction(operator, 'restart', `docker@${NODE}`, '--confirm', 'docker');
  expect(await runningContainers()).toBe('');
});

it('quotes the error of cloud-init, and refuses a rerun that would have no effect', async () => {
  await allowSystemctl();
  await writeHostFile('/var/lib/cloud/seed/nocloud/meta-data', 'instance-id: one');
  await writeHostFile(
    '/var/lib/cloud/seed/nocloud/user-data',
    '#cloud-config',
    `runcmd: ['echo "error: token has expired" >&2; false']`,
  );
  await writeHostFile(
    '/etc/cloud/cloud.cfg.d/99-lab.cfg',
    ...['datasource_list: [NoCloud, None]', 'network: {config: disabled}', 'preserve_hostname: true'],
    ...['cloud_init_modules: []', 'cloud_config_modules: [runcmd]', 'cloud_final_modules: [scripts-user]'],
  );
  await sh(
    NODE,
    'rm /etc/cloud/cloud-init.disabled; systemctl mask systemd-networkd-wait-online; systemctl enable nginx',
  );
  await lab('reboot', NODE);
  await expect.poll(() => unitProperty(NODE, 'cloud-init-main', 'ActiveState')).toBe('failed');
  const operator = newOperator();
  const { stdout } = await operator.run('status');
  expect(stdout).toContain('token has expired');
  expect(stdout).not.toContain('rerun');
  expect(await operator.status()).toMatchObject({ causes: [{ services: ['cloud-init-main'] }] });
  for (const name of ['cloud-final', 'cloud-init-main']) {
    const { end } = await runAction(operator, 'restart', `${name}@${NODE}`, '--confirm', name);
    expect(end).toMatchObject({ outcome: 'refused', message: expect.stringContaining('cloud-init status') });
  }

  // The same wrapper under a name that the console does not know.
  await sh(
    NODE,
    `cp /usr/lib/systemd/system/cloud-final.service /etc/systemd/system/setup.service
    printf '[Service]\\nExecStartPre=test -e /run/token\\n' >>/etc/systemd/system/setup.service
    sed -i /^Wants=/d /etc/systemd/system/setup.service; systemctl enable --now setup; touch /run/token`,
  );
  expect(
    (await runAction(newOperator(), 'restart', `setup@${NODE}`, '--confirm', 'setup')).end,
  ).toMatchObject({
    outcome: 'unverified',
    // The wrapper is `echo | nc`. If nc has already exited when echo writes, then echo's error comes last.
    message: expect.stringMatching(/Connection refused|echo: I\/O error/u),
  });
});

it('treats a stop that times out on an open request as successful, and starts a maintenance window', async () => {
  await holdPort();
  await writeHostFile('/etc/caddy/Caddyfile', ':80 {', 'reverse_proxy /slow 127.0.0.1:8090', '}');
  await sh(NODE, 'systemctl enable --now caddy; systemd-run --slice=user -G curl -s 127.0.0.1/slow');
  await expect.poll(() => sh(NODE, 'ss -Htp dport :8090')).toContain('caddy');
  const operator = newOperator();
  const { end } = await runAction(operator, 'stop', `caddy@${NODE}`, '--confirm', 'caddy');
  expect(await unitProperty(NODE, 'caddy', 'Result')).toBe('timeout');
  expect(end).toMatchObject({ outcome: 'succeeded', exitCode: 0 });
  const { stdout } = await operator.run('status');
  expect(stdout).toContain('maintenance until');
  expect(stdout).not.toMatch(/plasmatop (?:restart|start|rerun) caddy/u);
});

it('reports no success for a restart of PostgreSQL after which Pgpool-II rejects every query', async () => {
  const query = 'psql -h 127.0.0.1 -p 5433 -U postgres -Atc "select 1"';
  await sh(
    NODE,
    `sed -i 's/scram-sha-256$/trust/' /etc/postgresql/17/main/pg_hba.conf
    printf '%s\\n' "backend_hostname0='127.0.0.1'" backend_port0=5432 backend_weight0=1 num_init_children=8 \\
      port=5433 "sr_check_user='postgres'" >>/etc/pgpool2/pgpool.conf
    systemctl enable --now postgresql postgresql@17-main; systemctl enable --now pgpool2`,
  );
  await expect.poll(() => sh(NODE, query)).toBe('1');
  const operator = newOperator();
  await sh(NODE, `systemd-run --slice=user sh -c 'while sleep .1; do ${query} >/dev/null 2>&1; done'`);
  const { end } = await runAction(operator, 'restart', `postgresql@${NODE}`, '--confirm', 'postgresql');
  expect(await sh(NODE, `${query} || echo rejected`)).toContain('rejected');
  expect(end).toMatchObject({ outcome: 'not-healthy', message: expect.stringContaining('pgpool2') });
});

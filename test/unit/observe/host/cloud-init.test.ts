/** Tests which warnings in cloud-init's status file mean that it has skipped the user data. */
import { expect, it } from 'vitest';
import { cloudInitCollector, parseCloudInit } from '../../../../src/observe/host/cloud-init.ts';
import { collectorOn } from '../../../helpers/collector.ts';

const statusWith = (warning: string): string =>
  JSON.stringify({
    v1: { datasource: 'DataSourceNoCloud', init: { errors: [], recoverable_errors: { WARNING: [warning] } } },
  });

it('reports skipped user data, but does not quote them', () => {
  const warning = "Unhandled non-multipart (text/x-not-multipart) userdata: 'b'password: hunter2'...'";
  expect(parseCloudInit(statusWith(warning))).toEqual({
    ignoredUserData: 'Unhandled non-multipart (text/x-not-multipart) userdata',
  });
});

it('does not quote the line of a template that cannot be rendered', () => {
  const warning =
    "Ignoring jinja template for part-001. Failed to render template. Unable to parse Jinja template due to syntax error: expected token 'end of print statement', got 'b' on line 4: - echo {{ a b }";
  expect(parseCloudInit(statusWith(warning))).toEqual({
    ignoredUserData: 'Ignoring jinja template for part-001. Failed to render template.',
  });
});

it('takes JSON for the user data of another program', () => {
  const warning = `Unhandled non-multipart (text/x-not-multipart) userdata: 'b'{"role":"web"}'...'`;
  expect(parseCloudInit(statusWith(warning))).toMatchObject({ mayBeIntended: true });
});

it.each([
  [
    '40,1799540828\n23,1799540828\n',
    { ignoredUserData: 'Failed loading yaml blob', setUpMs: 1_799_540_828_000 },
  ],
  ['0,1799540828\n23,1799540828\n', {}],
  ['', { ignoredUserData: 'Failed loading yaml blob' }],
])('dates the first boot, and drops a warning if there are no user data: %j', async (files, expected) => {
  const outputs = [statusWith('Failed loading yaml blob'), files];
  const run = async () => ({ ok: true, exitCode: 0, stdout: outputs.shift(), stderr: '' });
  const read = collectorOn(cloudInitCollector, { run, runLine: run, state: () => ({ state: 'up' }) });
  expect(await read()).toEqual(expected);
});

it('ignores other warnings, and a file of another format', () => {
  expect(parseCloudInit(statusWith('cloud-config failed schema validation!'))).toEqual({});
  expect(parseCloudInit(statusWith('Unhandled unknown content-type (application/x-other) userdata'))).toEqual(
    {},
  );
  expect(parseCloudInit('{"v1":')).toBeUndefined();
});

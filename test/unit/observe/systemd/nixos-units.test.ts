/** Tests the handling of NixOS unit files, which are symlinks into the read-only Nix store. */

import { expect, it } from 'vitest';
import { unitResults } from '../../../../src/commands/doctor/installed-units.ts';
import { parseHost } from '../../../../src/observe/host/host-command.ts';
import { manifestCollector } from '../../../../src/observe/software/manifest.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { makeUnit, withObservations, withSnapshot, worldWithNodes } from '../../diagnose/world.ts';

/** The units of a node with a disabled iam. `mounts` holds the options that findmnt prints for the unit directory. */
const unitsWith = (mounts: string) => {
  const host = parseHost(`plasmatop:files\n${mounts}\nplasmatop:end\n`, 0, 0);
  const world = withSnapshot(worldWithNodes(1), 'node01', [makeUnit('iam', { unitFile: 'disabled' })]);
  return (
    withObservations(world, [{ kind: 'host', node: 'node01', host }]).facts.units.get('node01')?.units ?? []
  );
};

it.each([
  ['ro,relatime', /is read-only/u],
  ['rw,relatime', /systemctl enable iam/u],
  ['rw,relatime\nro,relatime', /is read-only/u],
  ['', /systemctl enable iam/u],
])('suggests systemctl enable unless the unit directory is read-only: mount options %j', (mounts, remedy) => {
  const [finding] = unitResults({ name: 'node01', ssh: 'node01' }, true, unitsWith(mounts));
  expect(finding?.remedy).toMatch(remedy);
});

it('lists a drop-in once, and does not flag a Nix store file as changed since the process started', async () => {
  const [file, dropIn] = ['api.service', 'api.service.d/overrides.conf'].map(
    (one) => `/etc/systemd/system/${one}`,
  );
  const parts: Readonly<Record<string, string>> = {
    units: `Id=api.service
FragmentPath=${file}
DropInPaths=/nix/store/1bf6c56f1bd881b5c653587c706244d5-system-units/api.service.d/overrides.conf
MainPID=7
ExecMainStartTimestampMonotonic=1000000`,
    uptime: '100.00 1.00',
    date: '1798480000.000000000',
    etc: 'NIXOS',
    paths: `${dropIn}`,
    // As after `nix-store --optimise`.
    stats: `1798479999,60,1,${file}`,
  };
  const runLine = async (line: string) => {
    const markers = [...line.matchAll(/plasmatop:(\w+)/gu)];
    const stdout = markers.map(([marker, name = '']) => `${marker}\n${parts[name] ?? ''}\n`).join('');
    return { ok: true, stdout, stderr: '', exitCode: 0, durationMs: 0 };
  };
  const manifest = await collectorOn(manifestCollector, { runLine })({ units: ['api.service'] });
  expect(manifest?.units[0]?.parts).toEqual([
    { path: file, role: 'unit' },
    { path: dropIn, role: 'drop-in' },
  ]);
});

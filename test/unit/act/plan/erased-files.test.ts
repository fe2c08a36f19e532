/** Tests that a plain yes erases no files in the folders that systemd removes at a stop. Plans target app on node01. */

import { expect, it } from 'vitest';
import type { Verb } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import type { UnitFolder } from '../../../../src/model/unit-folders.ts';
import { erasedFileEntries } from '../../../../src/views/confirm/erased-file-entries.ts';
import { FAILED, planOn, type Setup, settingsOf, smallCluster } from './small-cluster.ts';

const RUN = { unit: 'app.service', invocation: 'first' };
const PRIVATE: UnitFolder = { ...RUN, setting: 'PrivateTmp', path: '/var/tmp', hasFiles: false };
const RUNTIME: UnitFolder = { ...RUN, setting: 'RuntimeDirectory', path: '/run/app', hasFiles: true };
const PRIVATE_HAZARD = 'the private /tmp and /var/tmp of app on node01 would be erased';
const RUNTIME_HAZARD = 'the folder /run/app of app on node01 would be erased';

const reading = (folders?: readonly UnitFolder[]): Observation => ({
  kind: 'unitFolders',
  node: 'node01',
  response: { folders },
});

const withFolders = (folders?: readonly UnitFolder[], values = {}): Setup => ({
  settings: [settingsOf('app.service', { PrivateTmp: ['yes'], RuntimeDirectory: ['app'], ...values })],
  observations: [reading(folders)],
});

const hazardsOf = (setup: Setup, verb: Verb = 'restart') => planOn(smallCluster(setup), verb).hazards ?? [];

const linesOf = (setup: Setup, detail: 'brief' | 'full') => {
  const cluster = smallCluster(setup);
  return erasedFileEntries([planOn(cluster, 'restart')], cluster, detail).map(({ text }) => text);
};

it.each<Verb>(['restart', 'stop', 'kill'])(
  'a %s needs the name for files, and for a folder that cannot be listed',
  (verb) => {
    expect(hazardsOf(withFolders([PRIVATE, RUNTIME]), verb)).toEqual([PRIVATE_HAZARD, RUNTIME_HAZARD]);
  },
);

it.each<[string, Setup, Verb]>([
  ['the folders are empty', withFolders([]), 'restart'],
  ['the unit is only reloaded', withFolders([PRIVATE]), 'reload'],
  ['the unit is down', { ...withFolders([PRIVATE]), units: { 'app@node01': FAILED } }, 'restart'],
  ['the files were those of an earlier run', withFolders([{ ...RUNTIME, invocation: 'old' }]), 'restart'],
  [
    'they are scratch files',
    { ...withFolders([RUNTIME]), services: { app: { onlyScratchFiles: true } } },
    'restart',
  ],
])('nothing is lost if %s', (_, setup, verb) => {
  expect(hazardsOf(setup, verb)).toEqual([]);
});

it('a folder that systemd preserves over a restart is erased by a stop and by a reboot', () => {
  const setup = withFolders([RUNTIME], { RuntimeDirectoryPreserve: ['restart'] });
  const reboot = planOn(smallCluster(setup), 'run', 'node01', { customCommand: REBOOT });
  expect([hazardsOf(setup), hazardsOf(setup, 'stop'), reboot.hazards]).toEqual([
    [],
    [RUNTIME_HAZARD],
    [RUNTIME_HAZARD],
  ]);
});

it('a failed reading is a hazard only for a unit that has such folders', () => {
  expect(hazardsOf(withFolders())).toEqual(['the temporary folders of node01 could not be read']);
  expect(hazardsOf({ observations: [reading()] })).toEqual([]);
});

it('the confirmation says what was seen, and shows the setting', () => {
  const hint =
    'If they are only scratch files, put "services: { app: { onlyScratchFiles: true } }" into plasmatop.yaml.';
  expect(linesOf(withFolders([PRIVATE, RUNTIME]), 'brief')).toEqual([`There are files in /run/app. ${hint}`]);
  expect(linesOf(withFolders([PRIVATE]), 'brief')).toEqual([
    `The account may not see whether files are there. ${hint}`,
  ]);
  const declared = { ...withFolders([]), services: { app: { onlyScratchFiles: true } } };
  expect([linesOf(declared, 'brief'), linesOf(declared, 'full')]).toEqual([
    [],
    ['The temporary folders of app will be erased ("onlyScratchFiles: true").'],
  ]);
});

it("an administrator's own stop command needs the name, unless the topology declares it harmless", () => {
  const settings = [settingsOf('app.service', {}, { hasTeardownCommands: true })];
  expect(hazardsOf({ settings })).toEqual([expect.stringContaining('stops with commands of its own')]);
  expect(hazardsOf({ settings, services: { app: { safeToRepeat: true } } })).toEqual([]);
  expect(hazardsOf({ settings, units: { 'app@node01': FAILED } })).toEqual([]);
});

/** Tests how unit names are escaped for use in D-Bus object paths. */
import { expect, it } from 'vitest';
import { busLabel } from '../../../../../src/observe/systemd/dbus/message.ts';

it.each([
  ['chainfire.service', 'chainfire_2eservice'],
  ['flaredb-cluster-join.service', 'flaredb_2dcluster_2djoin_2eservice'],
  ['getty@tty1.service', 'getty_40tty1_2eservice'],
  ['3proxy_a.service', '_33proxy_5fa_2eservice'],
  ['système.service', 'syst_c3_a8me_2eservice'],
  ['', '_'],
])('escapes the unit name "%s" as %s in a D-Bus object path', (name, label) => {
  expect(busLabel(name)).toBe(label);
});

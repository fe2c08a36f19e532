/** Tests which entries of /etc count as the configuration of a unit. */

import { expect, it } from 'vitest';
import { etcEntriesOfUnit, type UnitFiles } from '../../../../src/observe/software/unit-files.ts';

const ETC = ['/etc/cron.d', '/etc/cron.daily', '/etc/rsyslog.conf', '/etc/rsyslog.d'];

const entriesOf = (name: string) =>
  etcEntriesOfUnit({ id: `${name}.service`, program: `/usr/sbin/${name}` } as UnitFiles, [name], ETC);

it('the entries that are named after a program are its configuration, but the jobs of cron are not', () => {
  expect(entriesOf('rsyslog')).toEqual(['/etc/rsyslog.conf', '/etc/rsyslog.d']);
  expect(entriesOf('cron')).toEqual([]);
});

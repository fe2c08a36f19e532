import type { KnownSoftware } from './known-software.ts';
import { GALERA_VOTES, MYSQL_UNANSWERED, mysqlChecks } from './mysql-checks.ts';

export const mysql: KnownSoftware = {
  units: ['mysql', 'mysqld'],
  programs: ['mysqld'],
  title: 'MySQL',
  purpose: 'keeps the data of programs',
  start: '5s',
  checks: mysqlChecks('mysql'),
  unanswered: MYSQL_UNANSWERED,
  votesIf: GALERA_VOTES,
  loss: 'Programs cannot read or write their database',
};

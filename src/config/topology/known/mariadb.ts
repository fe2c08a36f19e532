import type { KnownSoftware } from './known-software.ts';
import { GALERA_VOTES, MYSQL_UNANSWERED, mysqlChecks } from './mysql-checks.ts';

export const mariadb: KnownSoftware = {
  units: ['mariadb'],
  programs: ['mariadbd'],
  title: 'MariaDB',
  purpose: 'keeps the data of programs',
  start: '5s',
  checks: mysqlChecks('mariadb'),
  unanswered: MYSQL_UNANSWERED,
  votesIf: GALERA_VOTES,
  loss: 'Programs cannot read or write their database',
};

/** Joins a fault and its remedy in one text, and takes the remedy out again, which is of no use in a report. */

const BETWEEN = ' – ';

/** "exit 1: Job for iam.service failed. – read its log: journalctl -u iam.service" */
export const withRemedy = (fault: string, remedy = ''): string =>
  remedy === '' ? fault : `${fault}${BETWEEN}${remedy}`;

/** A text may have several of them: each ends with its part of the text. */
export const withoutRemedy = (text: string): string => text.replace(/ – [^;]*/gu, '');

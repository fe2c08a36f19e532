/** Tests the alignment and wrapping of the plain text table. */

import { renderToString } from 'ink';
import { describe, expect, it } from 'vitest';
import { Table } from '../../../../src/views/parts/table.tsx';

describe('a table', () => {
  it('a table aligns its columns below their headings, even with wide characters', () => {
    const rows = [
      { NODE: '東京都', TOOK: '4 s', STEP: 'iam' },
      { NODE: 'a', TOOK: '', STEP: 'join' },
    ];
    expect(renderToString(<Table rows={rows} />).split('\n')).toEqual([
      'NODE    TOOK  STEP',
      '東京都  4 s   iam',
      'a             join',
    ]);
  });

  it('a table without headings wraps its last column to fit the width', () => {
    const rows = [{ name: 'iam', text: 'knows who may do what' }];
    expect(renderToString(<Table rows={rows} hasHeadings={false} />, { columns: 20 }).split('\n')).toEqual([
      'iam  knows who may',
      '     do what',
    ]);
  });
});

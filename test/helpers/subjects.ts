/** Builds the subject of a finding from its name: "iam@node02" for an instance, "node02" for a node. */

import { instanceSubject, nodeSubject, type Subject } from '../../src/model/finding.ts';

export const parseSubject = (name: string): Subject => {
  const [service = '', node] = name.split('@');
  return node === undefined ? nodeSubject(name) : instanceSubject({ service, node });
};

/** The journal of one node, ordered by a sequence number. The number of entries per unit is limited. */
import type { UnitName } from '../../model/topology.ts';

export const SYSLOG_PRIORITY = { error: 3, warning: 4, notice: 5, info: 6 } as const;

export type JournalEntry = {
  readonly seq: number;
  /** World time, ms. */
  readonly atMs: number;
  readonly unit: UnitName;
  /** Written by systemd about the unit, by the unit's own process, or through syslog by a program in a session. */
  readonly from: 'systemd' | 'process' | 'session';
  readonly identifier: string;
  readonly pid: number;
  /** One of `SYSLOG_PRIORITY`. */
  readonly priority: number;
  readonly message: string;
  readonly invocation: string;
  readonly job?: { readonly id: number; readonly type: string; readonly result?: string };
};

const MAX_ENTRIES_PER_UNIT = 300;

export class Journal {
  readonly #byUnit = new Map<UnitName, JournalEntry[]>();
  /** Sequence number of the newest entry, 0 when empty. */
  lastSeq = 0;

  append(entry: Omit<JournalEntry, 'seq'>): void {
    this.lastSeq += 1;
    const entries = this.#byUnit.get(entry.unit) ?? [];
    entries.push({ seq: this.lastSeq, ...entry });
    if (entries.length > MAX_ENTRIES_PER_UNIT) entries.shift();
    this.#byUnit.set(entry.unit, entries);
  }

  /** Entries of these units (all when empty) newer than `afterSeq`, oldest first. */
  entries(units: readonly UnitName[], afterSeq = 0): readonly JournalEntry[] {
    const unitNames = units.length === 0 ? [...this.#byUnit.keys()] : units;
    return unitNames
      .flatMap((unit) => this.#byUnit.get(unit) ?? [])
      .filter((entry) => entry.seq > afterSeq)
      .sort((a, b) => a.seq - b.seq);
  }
}

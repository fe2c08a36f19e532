/** Remembers which programs exit at every start, and what still has to be done until they work again. */
import type { NodeName } from '../../model/inventory.ts';
import type { UnitName } from '../../model/topology.ts';
import type { ExitFault } from './programs.ts';

export class ExitFaults {
  #faults: readonly { readonly fault: ExitFault; readonly left: number }[] = [];

  add(fault: ExitFault): void {
    const left = fault.heals.by === 'restart' ? fault.heals.times : 1;
    this.#faults = [...this.#faults, { fault, left }];
  }

  of(node: NodeName, unit: UnitName): ExitFault | undefined {
    return this.#faults.find(({ fault }) => fault.node === node && fault.unit === unit)?.fault;
  }

  /** An operator starts or restarts these units, or clears their failures. */
  heal(by: ExitFault['heals']['by'], node: NodeName, units: readonly UnitName[]): void {
    this.#faults = this.#faults
      .map((one) => {
        const { fault, left } = one;
        const isMeant = fault.heals.by === by && fault.node === node && units.includes(fault.unit);
        return isMeant ? { fault, left: left - 1 } : one;
      })
      .filter(({ left }) => left > 0);
  }

  clear(): void {
    this.#faults = [];
  }
}

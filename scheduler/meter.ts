/** Cost of the operations, in units of about 50 ns: visiting one bucket or branch is 1. */
export const nodeUnits = 20;
/** Locating a node in all topology domains. */
export const locatingUnits = 60;
export const placementUnits = 100;
/** Moving a node within the order by load. */
export const movedUnits = 100;

/** Units between two checks of the time, if `isLate` is given. */
const unitsPerCheck = 1_000;

/**
 * Splits a decision into slices of equal work, so that the same input always gives the same slices.
 * During garbage collection the same work takes much longer; `isLate` can end a slice early.
 */
export class Meter {
  readonly #sliceUnits: number;
  readonly #isLate: (() => boolean) | undefined;
  #spent = 0;
  #checkAt = unitsPerCheck;

  /**
   * `sliceUnits`: approximate work between two pauses; Infinity: never pause. `isLate`: whether the
   * slice has taken too long; must not influence the decision.
   */
  constructor(sliceUnits: number, isLate?: () => boolean) {
    this.#sliceUnits = sliceUnits;
    this.#isLate = isLate;
  }

  /** Counts finished work. True when it is time to pause; the next slice starts then. */
  isDue(units = 1): boolean {
    this.#spent += units;
    if (this.#spent < this.#sliceUnits && !this.#isLateNow()) return false;
    this.#spent = 0;
    this.#checkAt = unitsPerCheck;
    return true;
  }

  #isLateNow(): boolean {
    if (this.#isLate === undefined || this.#spent < this.#checkAt) return false;
    this.#checkAt = this.#spent + unitsPerCheck;
    return this.#isLate();
  }
}

/**
 * Yielded by decisions in slices at points where other work may run; the view must not change during the pause.
 */
export const pause = undefined;
export type Pause = undefined;

/** Runs a sliced decision to completion without pausing. */
export function finish<R>(steps: Generator<Pause, R>): R {
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
  }
}

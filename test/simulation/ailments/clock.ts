import { TimerHeap } from '../../../node/src/load/generator/timer-heap.ts';

/** The virtual time that the generators and the target share. */
export class Clock extends TimerHeap<() => void> {
  nowMs = 0;

  after(ms: number, action: () => void): void {
    this.add(this.nowMs + ms, action);
  }

  advanceTo(ms: number): void {
    while ((this.nowMs = Math.min(this.earliestMs, ms)) < ms) this.takeDue(this.nowMs)!();
  }
}

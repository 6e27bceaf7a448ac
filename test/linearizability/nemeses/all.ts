import type { Nemesis } from './nemesis.ts';
import { fullDisk } from './full-disk.ts';
import { kill } from './kill.ts';
import { cutBothWays, cutOneWay } from './links.ts';
import { lostDisk } from './lost-disk.ts';
import { members } from './members.ts';
import { pause } from './pause.ts';
import { rollingRestart } from './rolling-restart.ts';
import { slowDisk } from './slow-disk.ts';

/** Every kind of fault. */
export const nemeses: readonly Nemesis[] = [
  kill,
  pause,
  cutBothWays,
  cutOneWay,
  slowDisk,
  fullDisk,
  members,
  lostDisk,
  rollingRestart,
];

/** Faults that can accompany any fault that is neither one of them nor in `alone`. */
export const companions: readonly Nemesis[] = [cutBothWays, cutOneWay];

/** Faults that wait for the cluster themselves, so nothing else may stop it. */
export const alone: readonly Nemesis[] = [fullDisk, lostDisk, rollingRestart];

// A platform names an instance with words that a person has chosen, and an ending of its own. Only the ending looks random.

/** Kubernetes draws from these, so that a name spells no word. */
const drawn = '[bcdfghjklmnpqrstvwxz24-9]{5}';
/** Matches `shop`, `west1`, `v2`, `k8s`, `e2e` and `00012`. */
const word = '(?:[a-z]{1,20}\\d{0,2}|k[38]s|e2e|\\d{1,10})';
const words = `(?=[a-z])${word}(?:[-_]${word})*`;

const names = [
  // A pod of a Deployment has the hash of its template, in which each letter stands for a decimal digit.
  `${words}-[4-9bcdf]{6,10}-${drawn}`,
  // A pod of a DaemonSet or a Job.
  `${words}-${drawn}`,
  // A pod of a StatefulSet, or a container of Compose.
  `${words}[-_]\\d{1,3}`,
  // A revision of Cloud Run.
  `${words}-\\d{5}-[a-z\\d]{3}`,
  // A machine of an instance group on Compute Engine, and a node of GKE.
  `${words}-[b-df-hj-np-tv-xz\\d]{4}`,
  `gk[e3]-${words}-{1,2}[\\da-f]{8}-[a-z\\d]{4}`,
  // A machine of EC2.
  `${words}-i-0[\\da-f]{16}`,
];

const instanceName = new RegExp(`^(?:${names.join('|')})$`);

/** Returns whether a word is shaped like the name of a pod, a machine or a revision. Such a name is a label of DNS. */
export const isInstanceName = (text: string): boolean => text.length <= 63 && instanceName.test(text);

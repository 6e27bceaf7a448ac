export { MembershipReconciler } from '../../consensus/discovery/membership/membership-reconciler.ts';

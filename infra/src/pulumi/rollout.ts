/** The parts of a Cloud Run service that say what it serves, as `gcp.cloudrunv2.getService` returns them. */
export interface ServiceState {
  readonly name: string;
  readonly location?: string | undefined;
  readonly project?: string | undefined;
  /** What Cloud Run was last asked to serve, which it keeps even if that revision fails. */
  readonly templates: readonly { readonly containers: readonly { readonly image: string }[] }[];
  readonly latestCreatedRevision: string;
  /** Empty if no revision has become ready yet. */
  readonly latestReadyRevision: string;
  readonly reconciling?: boolean;
  readonly terminalConditions?: readonly { readonly state: string; readonly message: string }[];
  readonly trafficStatuses?: readonly { readonly type: string; readonly revision: string; readonly percent: number }[];
}

/** Cloud Run names a revision by its whole path in some fields, and by the last part in others. */
const shortName = (revision: string): string => revision.slice(revision.lastIndexOf('/') + 1);

/** Returns why some requests to the service would not reach this image, and what to do about that; otherwise null. */
export function rolloutProblem(service: ServiceState, image: string): string | null {
  const images = service.templates.flatMap(({ containers }) => containers.map((container) => container.image));
  if (!images.includes(image))
    return `Cloud Run was last asked for ${images.join(' and ')}; repeat this update with --refresh, and do not leave the service out`;
  if (service.reconciling === true) return 'its rollout has not ended; repeat this update in a few minutes';

  const [created, ready] = [shortName(service.latestCreatedRevision), shortName(service.latestReadyRevision)];
  const failure = service.terminalConditions?.find(({ state }) => state === 'CONDITION_FAILED');
  const pinned = (service.trafficStatuses ?? []).filter(
    ({ type, revision, percent }) => percent > 0 && !type.endsWith('_LATEST') && shortName(revision) !== created,
  );
  // A revision that gets no traffic need not become ready, so the traffic is the better explanation.
  if (failure === undefined && pinned.length > 0) {
    const shares = pinned.map(({ revision, percent }) => `${percent} % of its traffic goes to ${shortName(revision)}`);
    const { name, location = 'REGION', project = 'PROJECT' } = service;
    return `${shares.join(', and ')}; change its traffics in the program, or run: gcloud run services update-traffic ${name} --to-latest --region=${location} --project=${project}`;
  }
  if (failure === undefined && ready !== '' && ready === created) return null;
  const reason = failure?.message ? ` (${failure.message})` : '';
  const serving = ready === '' || ready === created ? '' : `, and ${ready} is still its last ready revision`;
  return `its rollout has failed${reason}${serving}; Cloud Run tries again only for another image, or another change of the template`;
}

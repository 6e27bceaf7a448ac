import type { StackConfig } from '../../config/schema.ts';
import { planCluster, type PlannedNode } from '../../plan/cluster-plan.ts';
import { zonesOf } from '../../plan/regions.ts';
import { CloudFailure } from '../../failure.ts';
import type { Engine, ProgressListener } from './engine.ts';
import { isZoneError } from '../../google/provider-errors.ts';

type PlacedNode = PlannedNode & { readonly isUsed: boolean };

/** Finds other zones for the nodes that get no machine during one `up`. A node that has had a machine never moves. */
export class ZoneFallback {
  readonly #engine: Engine;
  readonly #tell: ProgressListener;
  readonly #exhausted = new Set<string>();

  constructor(engine: Engine, tell: ProgressListener) {
    this.#engine = engine;
    this.#tell = tell;
  }

  /**
   * Moves the empty disks of an unfinished `up` into the chosen zones. Rejects with a CloudFailure if the configuration
   * would move an existing node.
   */
  async prepare(): Promise<void> {
    const config = await this.#engine.config();
    if (config.zones === undefined && config.nodeZones === undefined) return;
    const nodes = await this.#nodes(config);
    for (const { id, zone, isUsed } of nodes)
      if (isUsed && (config.nodeZones?.[id] ?? zone) !== zone)
        throw CloudFailure.input(
          `tutti:nodeZones.${id}: this node has its disk in ${zone}, and cannot move; remove the key`,
        );
    if (config.zones === undefined) return;
    const isOutside = ({ region, zone }: PlacedNode): boolean => !zonesOf(region, config.zones).includes(zone);
    await this.#move(nodes.filter(isOutside), config, 'is not among the chosen zones');
  }

  /**
   * Moves the new nodes out of the zones that these errors of `up` concern. Resolves with false if they concern none.
   * Rejects with a CloudFailure if a node has no zone left.
   */
  async recover(errors: readonly string[]): Promise<boolean> {
    const ofZones = errors.filter(isZoneError);
    if (ofZones.length === 0) return false;
    const names = ofZones.map((error) => /^error: ([\w-]+?)(-data)?: /.exec(error)?.[1]);
    const config = await this.#engine.config();
    const nodes = await this.#nodes(config);
    const failed = nodes.filter(({ name }) => names.includes(name));
    if (config.runtime.kind !== 'gce' || failed.every(({ zone }) => this.#exhausted.has(zone))) return false;
    for (const { id, zone, isUsed } of failed) {
      if (isUsed)
        throw new CloudFailure(
          `${zone} has no capacity for node ${id}, which stays there with its disk; try later, or start over: tutti cloud destroy, tutti cloud up`,
        );
      this.#exhausted.add(zone);
    }
    const stranded = nodes.filter(({ zone }) => this.#exhausted.has(zone));
    await this.#move(stranded, config, 'has no capacity for it');
    return true;
  }

  async #nodes(config: StackConfig): Promise<readonly PlacedNode[]> {
    const disks = await this.#engine.disks();
    return planCluster(config).nodes.map((node) => {
      const { zone = node.zone, isUsed = false } = disks.find(({ nodeId }) => nodeId === node.id) ?? {};
      return { ...node, isUsed, zone: isUsed ? zone : (config.nodeZones?.[node.id] ?? zone) };
    });
  }

  async #move(nodes: readonly PlacedNode[], config: StackConfig, why: string): Promise<void> {
    const movable = nodes.filter(({ isUsed }) => !isUsed);
    for (const node of movable) {
      const { id, region, zone } = node;
      const allowed = zonesOf(region, config.zones);
      const left = allowed.filter((each) => !this.#exhausted.has(each));
      if (left.length === 0)
        throw new CloudFailure(
          `no capacity for node ${id} in ${allowed.join(', ')}; try later, or choose other zones, another region or another runtime.machineType`,
        );
      const next = left[movable.filter((other) => other.region === region).indexOf(node) % left.length]!;
      this.#tell(`${id}: ${zone} ${why}; trying ${next} ...`);
      await this.#engine.configure(`tutti:nodeZones.${id}`, next);
    }
  }
}

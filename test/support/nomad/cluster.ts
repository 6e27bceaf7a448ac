import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Processes } from '../../../scripts/lib/processes.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { outputOf } from '../../apps/support/install.ts';
import { findConsul } from '../consul/find.ts';
import type { Engine } from '../docker/engine.ts';
import { endWithUs } from '../end-with-us.ts';
import { findNomad } from './find.ts';

/** Each client has its own address, because the job's ports are fixed. The first one is also the server. */
export const clients = { a: '10.0.0.1', b: '10.0.0.2', c: '10.0.0.3' } as const;
const startTimeoutMs = 180_000;

/** Three clients of a real Nomad, and a Consul. They share the network of one container, which has no route out. */
export interface NomadCluster {
  /** Runs shell commands in that network and in the cluster's folder. Rejects at the first that fails. */
  shell(commands: string): Promise<string>;
  lastWords(): string;
  stop(): Promise<void>;
}

/** Starts the cluster in the network of the running `container`, with its files in `folder`. @throws Unavailable */
export async function startNomad(engine: Engine, container: string, folder: string): Promise<NomadCluster> {
  const [nomad, consul] = [await findNomad(), await findConsul()];
  const pid = (await engine.docker('inspect', '--format', '{{.State.Pid}}', container)).trim();
  const enter = ['nsenter', `--target=${pid}`, '--net', 'env', `--chdir=${folder}`];
  const environment = { ...engine.environment, PATH: `${dirname(nomad)}:${dirname(consul)}:${process.env.PATH!}` };
  const shell = (commands: string): Promise<string> => outputOf([...enter, 'sh', '-ec', commands], environment);
  const processes = new Processes(folder);
  const cluster = { shell, lastWords: () => processes.lastWords(), stop: () => processes.stopAll() };
  // Without the control groups, Nomad cannot change those of this machine.
  const hideGroups = ['unshare', '--mount', 'sh', '-ec', 'mount -t tmpfs tmpfs /sys/fs/cgroup; exec "$@"', 'sh'];
  // As root, it would mount a task's secrets where the engine cannot see them. This is the user of the image.
  const asUser =
    'setpriv --reuid=1000 --regid=1000 --clear-groups --inh-caps=+dac_override --ambient-caps=+dac_override';
  const agent = [...enter, ...hideGroups, ...asUser.split(' '), nomad, 'agent'];
  try {
    const consulCommand = [consul, 'agent', '-dev', '-bind=127.0.0.1', '-hcl=disable_update_check = true'];
    endWithUs(processes.start('consul', [...enter, ...consulCommand]));
    for (const [index, [name, address]] of Object.entries(clients).entries()) {
      await shell(`ip link add name ${name} up type bridge; ip address add ${address}/32 dev ${name}`);
      const volume = join(folder, `volume-${name}`);
      mkdirSync(volume);
      chmodSync(volume, 0o777);
      writeFileSync(join(folder, `${name}.hcl`), configOf(name, index, folder, volume));
      endWithUs(processes.start(name, [...agent, `-config=${name}.hcl`], environment));
    }
    const areReady = async (): Promise<boolean> => (await shell('nomad node status')).match(/ready$/gm)?.length === 3;
    await waitFor('three clients of Nomad', startTimeoutMs, areReady, processes.firstDead);
  } catch (error) {
    const lastWords = cluster.lastWords();
    await cluster.stop();
    throw new Error(`${String(error)}\n${lastWords}`, { cause: error });
  }
  return cluster;
}

const configOf = (name: string, index: number, folder: string, volume: string): string => `
name                 = "${name}"
data_dir             = "${join(folder, `nomad-${name}`)}"
bind_addr            = "127.0.0.1"
disable_update_check = true
ports { http = ${4646 + 10 * index} }
advertise {
  http = "127.0.0.1"
  rpc  = "127.0.0.1"
  serf = "127.0.0.1"
}
server {
  enabled             = ${index === 0}
  bootstrap_expect    = ${index === 0 ? 1 : 0}
  min_heartbeat_ttl   = "2m"
}
client {
  enabled           = true
  servers           = ["127.0.0.1:4647"]
  network_interface = "${name}"
  cpu_total_compute = 2000
  meta { tutti = "${name}" }
  host_volume "tutti" { path = "${volume}" }
  options {
    "driver.allowlist" = "docker"
    # These would ask the metadata servers of clouds.
    "fingerprint.denylist" = "env_aws,env_azure,env_digitalocean,env_gce"
  }
}
plugin "docker" {
  config {
    # The clients share one engine, so none may delete what the others use.
    gc {
      image = false
      dangling_containers { enabled = false }
    }
  }
}
`;

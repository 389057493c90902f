import type { EngineApi } from '../../engine/api/engine-api.ts';
import type { NetworkApi } from '../../network/api/network-api.ts';

/** Removes every container, volume and network of this host, and stops its proxy. The volumes of plugins stay. */
export async function purgeHost({
  engine,
  networks,
  proxy,
}: {
  readonly engine: Pick<EngineApi, 'containers' | 'volumes'>;
  readonly networks: Pick<NetworkApi, 'removeAll'>;
  readonly proxy: { remove(): Promise<void> };
}): Promise<void> {
  await proxy.remove();
  const containers = await engine.containers.list({ all: true });
  await Promise.all(
    containers.map(({ id }) => engine.containers.remove(id, { force: true, removeVolumes: true })),
  );
  const volumes = (await engine.volumes.list()).filter(({ driver }) => driver === 'local');
  await Promise.all(volumes.map(({ name }) => engine.volumes.remove(name, { force: true })));
  await networks.removeAll();
}

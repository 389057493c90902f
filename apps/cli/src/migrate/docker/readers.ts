import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';

import type { DockerPayload, DockerService } from '@skep/docker-api';
import { pollUntil } from '@skep/io/timers';
import { SwarmError, errorMessage, tryParseJson, unwrap, stringAt } from '@skep/kernel';
import { formatReference, parseReference } from '@skep/oci/reference';

import { filters, ignoreNotFound, type DockerClient } from './client.ts';
import { HELPER_LABEL, hasEnded, type EngineContainer, type SourceNode, type SwarmTask } from './objects.ts';
import type { DockerSource } from './source.ts';

/** Where a helper container has its volume. */
export const VOLUME_PATH = '/volume';

/** The helpers end after these times, in case this process is killed and never runs again. */
const VOLUME_HELPER_SECONDS = 7 * 24 * 3600;
const SECRET_HELPER_SECONDS = 600;
const TASK_START = { timeoutMs: 60_000, intervalMs: 200 };
const HELPERS = filters({ label: [HELPER_LABEL] });
const LABELS = { [HELPER_LABEL]: 'true' };

/** Runs the short-lived containers and tasks that read volumes and secrets from Docker. */
export class DockerHelpers {
  readonly #source: DockerSource;
  readonly #image: string;

  constructor(source: DockerSource, image: string) {
    this.#source = source;
    this.#image = image;
  }

  /** Starts an idle container that mounts a volume read-only, and returns its ID. */
  async mountVolume(nodeId: string, volume: string): Promise<string> {
    const engine = this.#source.engineOf(nodeId);
    // Mounting a missing volume would create an empty one.
    await engine.get(`/volumes/${volume}`);
    await this.#ensureImage(engine);
    const mount = {
      Type: 'volume',
      Source: volume,
      Target: VOLUME_PATH,
      ReadOnly: true,
      VolumeOptions: { NoCopy: true },
    };
    const { Id } = await engine.call<{ Id: string }>('POST', '/containers/create', {
      Image: this.#image,
      Entrypoint: ['sleep', String(VOLUME_HELPER_SECONDS)],
      User: '0:0',
      Env: ['LC_ALL=C'],
      Labels: LABELS,
      HostConfig: { NetworkMode: 'none', Mounts: [mount], SecurityOpt: ['label=disable'] },
    });
    await engine.call('POST', `/containers/${Id}/start`);
    return Id;
  }

  /** Returns the values of secrets, by ID. They pass only through `docker exec`, and are never logged. */
  async readSecrets(nodeId: string, secrets: readonly DockerPayload[]): Promise<Map<string, Buffer>> {
    const { manager } = this.#source;
    const engine = this.#source.engineOf(nodeId);
    await this.#ensureImage(engine);
    const references = secrets.map(({ ID, Spec }) => ({
      SecretID: ID,
      SecretName: Spec.Name,
      File: { Name: ID, UID: '0', GID: '0', Mode: 0o400 },
    }));
    const container = { Image: this.#image, Command: ['sleep', String(SECRET_HELPER_SECONDS)], User: '0:0' };
    const { ID } = await manager.call<{ ID: string }>('POST', '/services/create', {
      Name: `skep-migrate-secrets-${randomUUID().slice(0, 8)}`,
      Labels: LABELS,
      TaskTemplate: {
        ContainerSpec: { ...container, Secrets: references, StopSignal: 'SIGKILL' },
        RestartPolicy: { Condition: 'none' },
        Placement: { Constraints: [`node.id==${nodeId}`] },
      },
    });
    try {
      const id = await startedContainer(manager, ID);
      const values = new Map<string, Buffer>();
      for (const secret of secrets) {
        values.set(secret.ID, await buffer(engine.exec(id, ['cat', `/run/secrets/${secret.ID}`])));
      }
      return values;
    } finally {
      await manager.call('DELETE', `/services/${ID}`);
    }
  }

  /** Removes the helpers of some volumes and secrets, including those of an interrupted run. Others may belong to a concurrent run. */
  async remove(
    nodes: readonly SourceNode[],
    { volumes, secretIds }: { readonly volumes: readonly string[]; readonly secretIds: readonly string[] },
  ): Promise<void> {
    const { manager } = this.#source;
    const services = secretIds.length > 0 ? await manager.get<DockerService[]>(`/services?${HELPERS}`) : [];
    for (const { ID } of services.filter(({ Spec }) =>
      Spec.TaskTemplate?.ContainerSpec?.Secrets?.some(({ SecretID = '' }) => secretIds.includes(SecretID)),
    )) {
      await manager.call('DELETE', `/services/${ID}`).catch(ignoreNotFound);
    }
    for (const node of nodes.filter(({ engine }) =>
      engine?.volumes.some(({ Name }) => volumes.includes(Name)),
    )) {
      const engine = this.#source.engineOf(node.id);
      const helpers = await engine.get<EngineContainer[]>(`/containers/json?all=1&${HELPERS}`);
      for (const { Id } of helpers.filter(({ Mounts }) =>
        Mounts?.some(({ Name = '' }) => volumes.includes(Name)),
      )) {
        await engine.call('DELETE', `/containers/${Id}?force=1`).catch(ignoreNotFound);
      }
    }
  }

  async #ensureImage(engine: DockerClient): Promise<void> {
    if ((await engine.get(`/images/${this.#image}/json`).catch(ignoreNotFound)) !== undefined) {
      return;
    }
    try {
      // Without a tag, Docker would pull all tags.
      const image = formatReference(unwrap(parseReference(this.#image)));
      const input = await engine.stream('POST', `/images/create?fromImage=${encodeURIComponent(image)}`);
      for await (const line of createInterface({ input })) {
        const error = stringAt(tryParseJson(line), 'error');
        if (error !== undefined) {
          throw new SwarmError('failed_precondition', error);
        }
      }
    } catch (error) {
      throw new SwarmError(
        'failed_precondition',
        `cannot pull the helper image ${this.#image}: ${errorMessage(error)}; load it on that node, or set --helper-image to an image with GNU tar and find`,
      );
    }
  }
}

async function startedContainer(manager: DockerClient, service: string): Promise<string> {
  let task: (SwarmTask & { readonly Status: { readonly Err?: string } }) | undefined;
  await pollUntil(async () => {
    [task] = await manager.get<SwarmTask[]>(`/tasks?${filters({ service: [service] })}`);
    return task !== undefined && (task.Status.State === 'running' || hasEnded(task));
  }, TASK_START);
  const { State = 'pending', Err = 'no error reported', ContainerStatus } = task?.Status ?? {};
  if (State !== 'running' || ContainerStatus?.ContainerID === undefined) {
    throw new SwarmError('failed_precondition', `the Docker task that reads the secrets is ${State}: ${Err}`);
  }
  return ContainerStatus.ContainerID;
}

import { SwarmError } from '@skep/kernel';
import type { Preview } from '@skep/model';

import type { HostsService } from '../../agents/hosts.service.ts';
import type { Caller } from '../../request/request-context.ts';

const repositoryOf = (reference: string): string => reference.replace(/@.*/, '').replace(/:[^/:]*$/, '');

/**
 * Deletes the volumes and the images of a preview, or `only` some volumes. An image loses only the preview's names, because a cached build can
 * give two previews the same one.
 * @throws SwarmError if a volume remains.
 */
export async function deletePreviewData(
  hosts: HostsService,
  { id, images = [] }: Preview,
  caller: Caller,
  only?: (volume: string) => boolean,
): Promise<void> {
  const isOwn = ({ name }: { readonly name: string }): boolean =>
    name.startsWith(`${id}_`) && only?.(name) !== false;
  const { responses, missing } = await hosts.queryAll(undefined, { ask: 'volumes', measure: false });
  for (const { at, response } of responses) {
    for (const { name } of response.filter(isOwn)) {
      await hosts.send(at.nodeId, { ask: 'removeVolume', volume: name, withEndedTasks: true });
      await hosts.audit(caller, at, { action: 'volume.remove', target: { kind: 'volume', name } });
    }
  }
  const repositories = new Set(images.map(repositoryOf));
  for (const { at, response } of images.length === 0 || only !== undefined
    ? []
    : (await hosts.queryAll(undefined, { ask: 'images' })).responses) {
    const references = response.flatMap(({ tags, digests }) => [...tags, ...digests]);
    for (const image of references.filter((each) => repositories.has(repositoryOf(each)))) {
      // The removal of a tag can also remove its digest reference, and an image in use stays until a prune.
      await hosts.send(at.nodeId, { ask: 'removeImage', image, force: false }).catch(() => undefined);
    }
  }
  const records = hosts.viewAll((tx) => tx.list('volume').filter(isOwn));
  const left = records.find(({ nodeId }) => !responses.some(({ at }) => at.nodeId === nodeId));
  if (left !== undefined) {
    const reason = missing.find(({ nodeId }) => nodeId === left.nodeId)?.reason ?? 'it was removed';
    throw new SwarmError(
      'unavailable',
      `volume ${left.name} is on ${left.nodeName} (${reason}); wait for that node, or run "swarm volume forget"`,
    );
  }
}

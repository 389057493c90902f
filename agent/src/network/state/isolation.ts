import { crc32 } from 'node:zlib';

import { DEFAULT_PROJECT, projectOfName } from '@skep/model';
import { WireHostPorts, WireIsolation, WirePolicy } from '@skep/wire';
import { z } from 'zod';

/** The `isolation`, `policy` and `hostPorts` assignments. */
export const IsolationState = z.strictObject({
  ...WireIsolation.shape,
  policies: z.array(WirePolicy),
  hostPorts: z.array(WireHostPorts),
});
export type IsolationState = z.infer<typeof IsolationState>;

/** Returns a function that finds the project of a service or task by its name. */
export function projectFinder(projects: readonly string[] = []): (name: string) => string {
  const known = new Set(projects);
  return (name) => projectOfName(name, (project) => known.has(project));
}

/** Returns the project of a local container. A standalone container belongs to the default project, whatever its name. */
export function projectOfContainer(
  container: { readonly name: string; readonly taskId?: string } | undefined,
  projects: readonly string[] | undefined,
): string {
  return container?.taskId === undefined
    ? DEFAULT_PROJECT
    : projectOfName(container.name, (project) => projects?.includes(project) === true);
}

/** Removes the slot and the task ID from a task's name. */
export function serviceNameOf(taskName: string): string {
  return taskName.replace(/\.[^.]*\.[^.]*$/, '');
}

const TAG_MAX = 0xffff;

/**
 * Gives each project, the default one included, a number from 1 to 65535 that identifies its connections to a proxy. It
 * depends on the other projects only after a hash collision, so nodes agree while a new project reaches them.
 */
export function projectTags(projects: readonly string[]): ReadonlyMap<string, number> {
  const tags = new Map<string, number>();
  const used = new Set<number>();
  for (const project of [DEFAULT_PROJECT, ...projects].slice(0, TAG_MAX)) {
    let tag = (crc32(project) % TAG_MAX) + 1;
    while (used.has(tag)) {
      tag = (tag % TAG_MAX) + 1;
    }
    used.add(tag);
    tags.set(project, tag);
  }
  return tags;
}

/** The proxy sees a container's connection come from this range, which no other host can send from. */
export const TAGGED_CLIENTS = '127.83.0.0/16';

/** Returns the address in {@link TAGGED_CLIENTS} for a tag. Tag 0 belongs to no project. */
export function taggedAddress(tag: number): string {
  return `127.83.${String(tag >> 8)}.${String(tag & 0xff)}`;
}

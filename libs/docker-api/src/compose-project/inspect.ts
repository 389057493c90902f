import { SwarmError } from '@skep/kernel';
import { z } from 'zod';

import { DockerContainerCreate, DockerEndpointConfig, DockerHostConfig } from '../container-create.ts';
import { pointer, readAsGo } from '../go-json.ts';
import { DockerNetworkCreate } from '../network.ts';

export const COMPOSE_LABEL_PREFIX = 'com.docker.compose.';

const Config = DockerContainerCreate.omit({ HostConfig: true, NetworkingConfig: true, Runtime: true });

/** Unknown fields are kept, so that the settings of a newer Docker are reported. */
const HostConfig = DockerHostConfig.extend({ OomKillDisable: pointer(z.boolean()) }).loose();
export type HostConfig = z.infer<typeof HostConfig>;

const MountPoint = z.object({
  Type: z.string(),
  Name: z.string().optional(),
  Source: z.string().optional(),
  Destination: z.string(),
  Driver: z.string().optional(),
  Mode: z.string().default(''),
  RW: z.boolean().default(false),
  Propagation: z.string().optional(),
});
export type MountPoint = z.infer<typeof MountPoint>;

const Container = z.object({
  Id: z.string(),
  Name: z.string().transform((name) => name.replace(/^\//, '')),
  Created: z.string(),
  /** The image ID. */
  Image: z.string(),
  State: z.object({ Running: z.boolean().default(false), Paused: z.boolean().default(false) }),
  Config: Config.extend({ Image: z.string() }),
  HostConfig,
  Mounts: z.array(MountPoint).default([]),
  NetworkSettings: z.object({
    Ports: DockerHostConfig.shape.PortBindings,
    Networks: z.record(z.string(), DockerEndpointConfig).default({}),
  }),
});
export type Container = z.infer<typeof Container>;

const Image = z.object({
  Id: z.string(),
  Config: Config.default({}),
  /** Set by the caller: the ID of a deleted image whose tag this one has now. */
  Replaces: z.string().optional(),
});
export type ImageConfig = z.infer<typeof Config>;

const Network = DockerNetworkCreate.extend({
  Name: z.string(),
  Containers: z.record(z.string(), z.object({ Name: z.string().default('') })).default({}),
});
export type Network = z.infer<typeof Network>;

const Project = z.object({
  name: z.string(),
  containers: z.array(Container).default([]),
  images: z.array(Image).default([]),
  networks: z.array(Network).default([]),
});
export type Project = z.infer<typeof Project>;

/**
 * Validates Docker's inspect responses. Zero values become absent.
 * @throws SwarmError `invalid_argument` that names the first invalid field.
 */
export function parseProject(input: { readonly name: string }): Project {
  const result = Project.safeParse(readAsGo(Project, input));
  if (result.success) {
    return result.data;
  }
  const [problem] = result.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`);
  throw new SwarmError(
    'invalid_argument',
    `unexpected response from Docker for Compose project ${input.name}: ${problem ?? ''}`,
  );
}

/** Returns a label that Compose sets, such as `service`. */
export const composeLabel = ({ Config: config }: Container, name: string): string | undefined =>
  config.Labels?.[`${COMPOSE_LABEL_PREFIX}${name}`];

export const withoutComposeLabels = (labels: Readonly<Record<string, string>> = {}): [string, string][] =>
  Object.entries(labels).filter(([name]) => !name.startsWith(COMPOSE_LABEL_PREFIX));

import { z } from 'zod';

/** Docker's port for its API over TLS. */
export const DOCKER_TLS_PORT = 2376;

/** The settings of the TLS listener on which every manager serves the Docker Engine API. They are not secret. */
export const DockerListener = z.strictObject({
  isEnabled: z.boolean(),
  port: z.int().min(1).max(65_535),
  /** Additional DNS names and IP addresses in the server certificates, such as that of a load balancer. */
  hosts: z.array(z.union([z.ipv4(), z.ipv6(), z.hostname()], 'must be a DNS name or an IP address')).max(16),
  /** The SHA-256 of the CA certificate in `CertificateConfig.dockerCa`. */
  caSha256: z.string(),
});
export type DockerListener = z.infer<typeof DockerListener>;

/** Returns the port of a cluster's listener, or undefined while it is disabled. */
export function dockerPortOf(
  cluster: { readonly dockerListener?: DockerListener | undefined } | undefined,
): number | undefined {
  return cluster?.dockerListener?.isEnabled === true ? cluster.dockerListener.port : undefined;
}

import { z } from 'zod';

import { CertificateBundle, CertificateSource, ProxySettings, ServedRoute } from '@skep/model';

import { WireFloatingIp } from './floating-ip.ts';

/** The ID of a node's only `proxy` assignment. */
export const PROXY_ASSIGNMENT_ID = 'proxy';

/** The header with which a proxy proves to a manager that the `X-Forwarded-For` header is its own. */
export const PROXY_KEY_HEADER = 'x-skep-proxy-key';

/** Orders a node to run the ingress proxy. Only such nodes receive routes and certificates. */
export const WireProxy = z.strictObject({
  ...ProxySettings.omit({ nodeLabel: true, consoleDomain: true }).shape,
  /** The node's availability is `drain`, so its health check fails. */
  isDraining: z.boolean().optional(),
  acmeThumbprint: z.string().optional(),
  /** The value of {@link PROXY_KEY_HEADER}. Only while the console has a domain. Never logged. */
  consoleKey: z.string().optional(),
  /** Repeat an idempotent request if a task closes the connection without a response. */
  retriesRequests: z.boolean().optional(),
  /** Only for the members of the floating IP. */
  floatingIp: WireFloatingIp.optional(),
});
export type WireProxy = z.infer<typeof WireProxy>;

/** The users of a `basic-auth` secret: the SHA-256 of each `user:password`, in hexadecimal. Never logged. */
export const WireUsers = z.strictObject({ digests: z.array(z.string()) });
export type WireUsers = z.infer<typeof WireUsers>;

/** The routes of a service, or of the console. */
export const WireRoutes = z.strictObject({
  id: z.string(),
  createdAtMs: z.int(),
  /** See `RouteOwner.ranks`. */
  ranks: z.record(z.string(), z.int()).optional(),
  /** The projects whose tasks may send requests. Absent for the console, and if that is only the default project. */
  access: z.strictObject({ project: z.string(), allowProjects: z.array(z.string()).optional() }).optional(),
  /** Present for a service that can sleep: how long a request waits for a task. */
  holdTimeoutMs: z.int().positive().optional(),
  /** Present for a service with canary or blue-green updates. */
  trial: z
    .strictObject({
      /** Present while a revision is on trial. */
      specVersion: z.int().optional(),
      /** The percentage of the requests for the endpoints with the role `trial`. */
      weight: z.int().min(0).max(100),
      /** They get all requests for this host. */
      testHost: z.string().optional(),
    })
    .optional(),
  routes: z.array(ServedRoute),
});
export type WireRoutes = z.infer<typeof WireRoutes>;

/** An issued certificate with its key. Never logged, and never written to the node's disk. */
export const WireCertificate = z.strictObject({
  id: z.string(),
  source: CertificateSource,
  bundle: z.strictObject(
    CertificateBundle.pick({ hosts: true, chainPem: true, keyPem: true, notAfterMs: true }).shape,
  ),
});
export type WireCertificate = z.infer<typeof WireCertificate>;

/** A proxy holds a request for a service that has no task. */
export const WakeRequest = z.strictObject({ t: z.literal('wake'), serviceId: z.string().max(64) });

const Count = z.int().nonnegative();

/** The traffic of one revision of a service. */
const TrafficCounts = z.strictObject({
  /** The requests that have started. */
  requests: Count,
  /** The responses that have ended, and those of them with a status from 500 on. They include the proxy's own. */
  responses: Count,
  errors: Count,
  /** The histogram of the time until a task's response headers. */
  latency: z.array(Count).max(64).readonly(),
});
export type TrafficCounts = z.infer<typeof TrafficCounts>;

/** The traffic since the previous report, for each service with a revision on trial. */
export const TrialReport = z.strictObject({
  t: z.literal('trials'),
  services: z
    .array(
      z.strictObject({
        serviceId: z.string().max(64),
        specVersion: z.int(),
        live: TrafficCounts,
        trial: TrafficCounts,
      }),
    )
    .max(10_000),
});
export type TrialReport = z.infer<typeof TrialReport>;

export type ProxyReport = z.infer<typeof WakeRequest> | TrialReport;

/** Injection tokens of the dependencies that are created outside of Nest. */
/** In a request, its `view` shows only the projects that the request may see. */
export const CONTROL_PLANE = Symbol('ControlPlane');
/** For background work, for state that requests share, and for decisions that depend on all projects. */
export const UNFILTERED_CONTROL_PLANE = Symbol('UnfilteredControlPlane');
export const CONFIG = Symbol('ManagerConfig');
export const CERTIFICATE_NETWORK = Symbol('CertificateNetwork');
export const CLOCK = Symbol('Clock');
export const CONTROLLER_PORTS = Symbol('ControllerPorts');
export const LOGGER = Symbol('Logger');
export const RANDOM_BYTES = Symbol('RandomBytes');
export const SSO_EGRESS = Symbol('SsoEgress');
export const DATABASE = Symbol('Database');
export const PROJECTOR = Symbol('Projector');
export const CONSOLE_BUILD = Symbol('ConsoleBuild');
export const USAGE_DIR = Symbol('UsageDir');
export const USAGE_HISTORY = Symbol('UsageHistory');

export { floatingIpLoop, type FloatingIpLoop } from './floating-ip-controller.ts';
export { httpHookClient, type HookClient } from './hook-client.ts';

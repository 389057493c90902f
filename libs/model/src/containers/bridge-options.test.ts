import { expect, test } from 'vitest';

import { bridgeOptionProblem, overlayOptionProblem } from './bridge-options.ts';

test.each([
  ['bridge.host_binding_ipv4', '127.0.0.1', undefined, false],
  ['bridge.host_binding_ipv4', '0.0.0.0', undefined, true],
  ['bridge.host_binding_ipv4', 'localhost', 'invalid_argument', false],
  ['bridge.enable_ip_masquerade', '0', undefined, false],
  ['bridge.enable_ip_masquerade', 'off', 'invalid_argument', false],
  ['bridge.enable_icc', 'True', undefined, true],
  ['bridge.enable_icc', '0', undefined, false],
  ['bridge.gateway_mode_ipv4', 'nat', undefined, true],
  ['bridge.gateway_mode_ipv4', 'isolated', 'unimplemented', false],
  ['bridge.gateway_mode_ipv6', 'routed', 'unimplemented', false],
  ['bridge.inhibit_ipv4', 'true', 'unimplemented', false],
  ['bridge.trusted_host_interfaces', 'eth0', 'unimplemented', false],
  ['bridge.unknown', '', 'unimplemented', false],
  ['bridge.name', 'br-app', undefined, true],
  ['host_ipv4', '192.0.2.1', 'unimplemented', false],
  ['container_iface_prefix', 'net', 'unimplemented', true],
  ['driver.mtu', '1400', undefined, true],
])('%s=%s: error on a bridge %s, accepted on an overlay %s', (name, value, code, isAccepted) => {
  const key = `com.docker.network.${name}`;
  expect(bridgeOptionProblem(key, value)?.code).toBe(code);
  expect(overlayOptionProblem(key, value) === undefined).toBe(isAccepted);
});

test("an option outside Docker's namespace is accepted", () => {
  expect(bridgeOptionProblem('org.example.owner', 'ops')).toBeUndefined();
});

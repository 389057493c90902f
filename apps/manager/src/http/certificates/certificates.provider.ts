import type { FactoryProvider } from '@nestjs/common';
import { ControllerLoop, type ControlPlane, type LeaderDuty } from '@skep/controlplane';
import {
  CertificateController,
  certificateCrypto,
  type CertificateNetwork,
  type CertificatePorts,
} from '@skep/controlplane/certificates';

import { Duties } from '../../core/duties.ts';
import { CERTIFICATE_NETWORK, UNFILTERED_CONTROL_PLANE } from '../../core/tokens.ts';

/** Runs the certificate controller on the leader. */
export const certificatesProvider: FactoryProvider<LeaderDuty> = {
  provide: Symbol('CertificateLoop'),
  inject: [UNFILTERED_CONTROL_PLANE, Duties, CERTIFICATE_NETWORK],
  useFactory: (controlPlane: ControlPlane, duties: Duties, network: CertificateNetwork) => {
    const ports: CertificatePorts = {
      ...duties.ports,
      watch: (options) => controlPlane.watch(options),
      random: Math.random,
      network,
      crypto: certificateCrypto,
    };
    return duties.add(new ControllerLoop(ports, (term) => new CertificateController(ports, term)));
  },
};

import { Inject, Module } from '@nestjs/common';

import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import { DeploymentController } from '@skep/controlplane/deployments';

import { Duties } from '../../core/duties.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { DeploymentsController } from './deployments.controller.ts';

/** Serves deployments, and runs the controller that gives them their result. */
@Module({ controllers: [DeploymentsController] })
export class DeploymentsModule {
  constructor(@Inject(Duties) duties: Duties, @Inject(CONTROL_PLANE) controlPlane: ControlPlane) {
    const ports = { ...duties.ports, watch: controlPlane.watch.bind(controlPlane) };
    duties.add(new ControllerLoop(ports, (term) => new DeploymentController(ports, term)));
  }
}

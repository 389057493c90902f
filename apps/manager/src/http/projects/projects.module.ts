import { Module } from '@nestjs/common';

import { ProjectAccessController } from './project-access.controller.ts';
import { ProjectRolesController } from './project-roles.controller.ts';
import { ProjectsController } from './projects.controller.ts';

@Module({ controllers: [ProjectAccessController, ProjectRolesController, ProjectsController] })
export class ProjectsModule {}

import { Module } from '@nestjs/common';

import { AuthModule } from '../../auth/auth.module.ts';
import { BootstrapController } from './bootstrap.controller.ts';
import { SecondFactorsController } from './second-factors.controller.ts';
import { SessionController } from './session.controller.ts';
import { TokensController } from './tokens.controller.ts';
import { UsersController } from './users.controller.ts';
import { UsersService } from './users.service.ts';

@Module({
  imports: [AuthModule],
  controllers: [
    BootstrapController,
    SecondFactorsController,
    SessionController,
    TokensController,
    UsersController,
  ],
  providers: [UsersService],
})
export class AccountsModule {}

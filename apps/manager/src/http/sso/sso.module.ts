import { Module } from '@nestjs/common';

import { AuthModule } from '../../auth/auth.module.ts';
import { HealthModule } from '../../health/health.module.ts';
import { CliLoginsController } from './cli-logins.controller.ts';
import { OidcClient } from './oidc-client.ts';
import { SsoSettingsController } from './sso-settings.controller.ts';
import { SsoSignInController } from './sso-sign-in.controller.ts';
import { SsoSignIn } from './sso-sign-in.service.ts';
import { SsoVerifier } from './sso-verifier.ts';

@Module({
  imports: [AuthModule, HealthModule],
  controllers: [CliLoginsController, SsoSettingsController, SsoSignInController],
  providers: [OidcClient, SsoSignIn, SsoVerifier],
})
export class SsoModule {}

import { CliLoginScreen } from '../../../../features/setup/cli-login-screen.tsx';

export default function CliLoginPage() {
  return <CliLoginScreen />;
}

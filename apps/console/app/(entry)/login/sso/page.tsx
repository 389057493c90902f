import { SsoCallbackScreen } from '../../../../features/setup/sso-callback-screen.tsx';

export default function SsoCallbackPage() {
  return <SsoCallbackScreen />;
}

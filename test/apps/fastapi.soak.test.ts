import { account } from './support/application.ts';
import { describeImport } from './support/describe-import.ts';
import { pythonFor } from './support/install.ts';

describeImport("FastAPI's OpenAPI document", {
  async start(sandbox) {
    const uvicorn = [await pythonFor('fastapi'), '-B', '-m', 'uvicorn', '--app-dir=test/apps/fastapi'];
    sandbox.serve('uvicorn', [...uvicorn, '--host=127.0.0.1', `--port=${sandbox.port}`, 'bookings:app'], {
      LOGIN: account.user,
      PASSWORD: account.password,
      OTEL_SDK_DISABLED: 'true',
    });
    await sandbox.untilServing('/openapi.json');
    return () => sandbox.countsAt('/counts');
  },

  source: '/openapi.json',
});

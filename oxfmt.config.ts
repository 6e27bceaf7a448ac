import { defineConfig } from 'oxfmt';

export default defineConfig({
  printWidth: 120,
  singleQuote: true,
  sortPackageJson: false,
  ignorePatterns: [
    'package-lock.json',
    'coverage',
    'examples/deploy/helm/templates',
    'examples/deploy/kubernetes.yaml',
  ],
});

// esbuild bundles an imported style sheet. It exports nothing.
declare module "*.css" {}

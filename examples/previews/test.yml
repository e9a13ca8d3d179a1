# A GitHub Actions workflow that tests each pull request against its own preview database.
# Copy it to .github/workflows/. The secret PREVIEWS holds the secret of the token "previews".
on: { pull_request: { types: [opened, synchronize, reopened, closed] } }
env:
  TOKEN: previews:${{ secrets.PREVIEWS }}
  PREVIEW: https://ledger.example.org/api/v1/shop/previews/pr-${{ github.event.number }}
  DATABASE_URL: postgres://previews:${{ secrets.PREVIEWS }}@ledger.example.org:5432/preview/pr-${{ github.event.number }}
jobs:
  test:
    if: github.event.action != 'closed'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - run: curl -f -u "$TOKEN" -X POST "$PREVIEW"
      - run: curl -f -u "$TOKEN" --data-binary @shop.sql "$PREVIEW/shop"
      - run: make test # with DATABASE_URL
  end:
    if: github.event.action == 'closed'
    runs-on: ubuntu-latest
    steps:
      - run: curl -u "$TOKEN" -X DELETE "$PREVIEW"

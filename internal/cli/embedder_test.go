package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	library "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
)

// mainEmbedder is a Go program with a clone, for scripts: embedder FOLDER REMOTE STEP...
// A step is "sync", "rejoin", "decline" or a SQL statement. The program signs with the user's default key.
func mainEmbedder() {
	if err := runEmbedder(context.Background(), os.Args[1], os.Args[2], os.Args[3:]); err != nil {
		fmt.Fprintf(os.Stderr, "%v\nhint: %s\nconflict: %t\n", err, library.Hint(err), errors.Is(err, library.ErrConflict))
		os.Exit(1)
	}
}

func runEmbedder(ctx context.Context, dir, remote string, steps []string) error {
	key, err := keys.Load(filepath.Join(os.Getenv("AERGO_KEYS"), "default"), nil)
	if err != nil {
		return err
	}
	db, err := library.Open(ctx, dir, library.Options{Key: key, Remote: remote})
	if err != nil {
		return err
	}
	defer db.Close()

	for _, step := range steps {
		switch step {
		case "sync":
			_, err = db.Sync(ctx)
		case "rejoin", "decline":
			var result library.Rejoined
			result, err = library.Rejoin(ctx, db, func(plan string) bool {
				fmt.Println("plan:", plan)
				return step == "rejoin"
			})
			fmt.Printf("%+v\n", result)
		default:
			_, err = db.SQL().ExecContext(ctx, step)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

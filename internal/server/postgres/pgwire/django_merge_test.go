package pgwire_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/repo"
)

// djangoModels takes the fields of an item beside its name.
const djangoModels = `from django.db import models


class Item(models.Model):
    name = models.CharField(max_length=20, unique=True)
    %s
`

// djangoMigration takes the name of the previous migration, and the operations.
const djangoMigration = `from django.db import migrations, models


def at_once(apps, editor):
    apps.get_model("shop", "Item").objects.update(cents=models.F("price") * 100)


def where_missing(apps, editor):
    apps.get_model("shop", "Item").objects.filter(cents=0).update(cents=models.F("price") * 100)


def one_by_one(apps, editor):
    for item in apps.get_model("shop", "Item").objects.all():
        item.cents = item.price * 100
        item.save()


class Migration(migrations.Migration):
    dependencies = [("shop", %q)]
    operations = [%s]
`

const (
	priceField  = "price = models.IntegerField()"
	centsField  = "cents = models.IntegerField(default=0)"
	addCents    = `migrations.AddField("item", "cents", models.IntegerField(default=0))`
	removePrice = `migrations.RemoveField("item", "price")`
)

// djangoShop is a checkout of a Django project, with the branch that is its database.
type djangoShop struct {
	*testing.T
	folder string
}

// newDjangoShop starts a project with Django's usual applications, and one whose items have a price.
func newDjangoShop(t *testing.T, url string) djangoShop {
	s := djangoShop{t, t.TempDir()}
	runClient(t, "", debianPython, "-m", "django", "startproject", "site_of_shop", s.folder)
	settings := succeeds(os.ReadFile(filepath.Join(s.folder, "site_of_shop", "settings.py")))
	s.write("site_of_shop/common.py", string(settings)+"INSTALLED_APPS += ['shop']\n")
	s.connect(url)
	s.write("shop/__init__.py", "")
	s.write("shop/models.py", fmt.Sprintf(djangoModels, priceField))
	s.manage("makemigrations", "shop")
	return s
}

// checkout copies the project, and connects the copy to another database.
func (s djangoShop) checkout(url string) djangoShop {
	other := djangoShop{s.T, s.TempDir()}
	succeeds(0, os.CopyFS(other.folder, os.DirFS(s.folder)))
	other.connect(url)
	return other
}

func (s djangoShop) connect(url string) {
	s.write("site_of_shop/settings.py", "from .common import *\nDATABASES['default'] = "+djangoDatabase(url)+"\n")
}

func (s djangoShop) write(name, text string) {
	path := filepath.Join(s.folder, name)
	succeeds(0, os.MkdirAll(filepath.Dir(path), 0o700))
	succeeds(0, os.WriteFile(path, []byte(text), 0o600))
}

func (s djangoShop) manage(args ...string) string {
	s.Helper()
	return runClient(s.T, "", debianPython, append([]string{"-B", filepath.Join(s.folder, "manage.py")}, args...)...)
}

func (s djangoShop) create(fields string) {
	s.Helper()
	s.manage("shell", "-c", "from shop.models import Item; Item.objects.create("+fields+")")
}

// wantItems compares the name and another field of all items.
func (s djangoShop) wantItems(field, want string) {
	s.Helper()
	got := s.manage("shell", "-c", "from shop.models import Item; print(*(f'{i.name}={i."+field+"}' for i in Item.objects.order_by('name')))")
	if strings.TrimSpace(got) != want {
		s.Errorf("the items are %s, not %s", got, want)
	}
}

// migrateToCents writes one migration for each list of operations, and applies them.
func (s djangoShop) migrateToCents(migrations []string) {
	previous := "0001_initial"
	for i, operations := range migrations {
		name := fmt.Sprintf("%04d_cents", i+2)
		s.write("shop/migrations/"+name+".py", fmt.Sprintf(djangoMigration, previous, operations))
		previous = name
	}
	s.write("shop/models.py", fmt.Sprintf(djangoModels, centsField))
	s.manage("migrate")
}

// divergedShops returns production, which has got a new item, and a checkout that has migrated the branch dev before that.
func divergedShops(t *testing.T, migrations []string) (b branches, production, dev djangoShop) {
	b = newBranches(t, "")
	production = newDjangoShop(t, b.url)
	production.manage("migrate")
	production.create("name='old', price=1")

	b.fork("dev")
	dev = production.checkout(b.url + "&dbname=dev")
	dev.migrateToCents(migrations)
	dev.create("name='dev', cents=250")
	production.create("name='new', price=3")
	return b, production, dev
}

// inOneAndInThree runs a test for a conversion that is one migration with its schema changes, and for one that is three.
func inOneAndInThree(t *testing.T, name, convert string, test func(t *testing.T, migrations []string)) {
	three := []string{addCents, convert, removePrice}
	t.Run(name+" in one migration", func(t *testing.T) { test(t, []string{strings.Join(three, ", ")}) })
	t.Run(name+" in three migrations", func(t *testing.T) { test(t, three) })
}

func TestApplicationDjangoMergesADataMigration(t *testing.T) {
	merges := func(t *testing.T, migrations []string) {
		b, _, dev := divergedShops(t, migrations)
		advice := b.merge("dev", "main")

		production := dev.checkout(b.url)
		production.wantItems("cents", "dev=250 new=300 old=100")
		production.manage("migrate", "--check")
		production.manage("makemigrations", "--check", "--dry-run")
		production.create("name='next', cents=4")

		b.main.runs(strings.Join(advice, " "))
		production.write("shop/models.py", fmt.Sprintf(djangoModels, centsField+"\n    stock = models.IntegerField(default=7)"))
		production.manage("makemigrations", "shop", "--name", "stock")
		production.manage("migrate")
		production.create("name='with', cents=5, stock=8")
		production.wantItems("stock", "dev=7 new=7 next=7 old=7 with=8")
		b.main.gives("SELECT name LIKE '%stock' FROM django_migrations ORDER BY id DESC LIMIT 1", "t")
	}
	inOneAndInThree(t, "update", "migrations.RunPython(at_once)", merges)
	inOneAndInThree(t, "filter and update", "migrations.RunPython(where_missing)", merges)
	inOneAndInThree(t, "RunSQL", `migrations.RunSQL("UPDATE shop_item SET cents = price * 100")`, merges)
}

// A loop over objects cannot convert a row that it never saw, so the merge must not drop that row's price.
func TestApplicationDjangoKeepsWhatALoopNeverSaw(t *testing.T) {
	inOneAndInThree(t, "a loop", "migrations.RunPython(one_by_one)", func(t *testing.T, migrations []string) {
		b, production, _ := divergedShops(t, migrations)
		m, err := b.r.Merge(ctx, b.key, "dev", repo.MergeOptions{Into: "main"})
		if err == nil && len(m.Conflicts) == 0 {
			t.Fatalf("the merge has not stopped: %+v", m)
		}
		production.wantItems("price", "new=3 old=1")
		production.manage("migrate", "--check")
	})
}

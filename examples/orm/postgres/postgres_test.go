package postgres

import (
	"errors"
	"os"
	"testing"

	"github.com/pressly/goose/v3"
	"github.com/pressly/goose/v3/lock"
	"gorm.io/driver/postgres"
	"gorm.io/gorm"
	"gorm.io/gorm/clause"
)

type Author struct {
	gorm.Model
	Name  string `gorm:"size:40;uniqueIndex;comment:in full"`
	Mail  string `gorm:"unique;not null;default:none"`
	Age   int16  `gorm:"check:age >= 0;default:18"`
	Posts []Post `gorm:"constraint:OnDelete:CASCADE"`
}

type Post struct {
	ID, AuthorID uint
	Title        string         `gorm:"index:,sort:desc"`
	Draft        bool           `gorm:"default:false"`
	Price        float64        `gorm:"type:numeric(8,2)"`
	Extra        map[string]int `gorm:"type:jsonb;serializer:json"`
	Score        float64
	Photo        []byte
	Tags         []Tag `gorm:"many2many:post_tags;constraint:OnDelete:CASCADE"`
}

type Tag struct {
	Name string `gorm:"primaryKey"`
}

func ok(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T) *gorm.DB {
	if os.Getenv("DATABASE_URL") == "" {
		t.Skip("DATABASE_URL is not set")
	}
	db, err := gorm.Open(postgres.Open(os.Getenv("DATABASE_URL")), &gorm.Config{TranslateError: true})
	ok(t, err)
	return db
}

func TestGORM(t *testing.T) {
	db := open(t)
	ok(t, db.AutoMigrate(&Author{}, &Post{}))
	alice := Author{Name: "alice", Posts: []Post{
		{Title: "Tea", Draft: true, Price: 1.25, Score: 0.1, Extra: map[string]int{"cups": 2}, Tags: []Tag{{"green"}, {"hot"}}},
		{Title: "Soup", Tags: []Tag{{"hot"}}},
	}}
	ok(t, db.Create(&alice).Error)

	again := open(t)
	ok(t, again.Callback().Raw().Register("unchanged", func(db *gorm.DB) { t.Errorf("the second migration ran %s", &db.Statement.SQL) }))
	ok(t, again.AutoMigrate(&Author{}, &Post{}))
	if indexes, err := db.Migrator().GetIndexes(&Author{}); err != nil || len(indexes) != 2 {
		t.Errorf("indexes: %v, %v", indexes, err)
	}

	var got Author
	ok(t, db.Transaction(func(tx *gorm.DB) error {
		ok(t, tx.Clauses(clause.Locking{Strength: "UPDATE"}).First(&got).Error)
		if err := tx.Transaction(func(tx *gorm.DB) error { return tx.Create(&Author{Name: "alice"}).Error }); !errors.Is(err, gorm.ErrDuplicatedKey) {
			t.Errorf("a second alice: %v", err)
		}
		return tx.Model(&got).Update("age", gorm.Expr("age + ?", 1)).Error
	}))
	ok(t, db.Preload("Posts", "draft").Preload("Posts.Tags").First(&got).Error)
	if p := got.Posts; got.Age != 19 || len(p) != 1 || p[0].Price != 1.25 || p[0].Score != 0.1 || p[0].Extra["cups"] != 2 || len(p[0].Tags) != 2 {
		t.Errorf("%+v", got)
	}

	type Tag struct {
		Name  string `gorm:"primaryKey"`
		Color string `gorm:"not null;default:red;index"`
	}
	ok(t, db.AutoMigrate(&Tag{}))
	var red, links int64
	ok(t, errors.Join(db.Unscoped().Delete(&alice).Error, db.Table("post_tags").Count(&links).Error, db.Model(&Tag{}).Where("color = ?", "red").Count(&red).Error))
	if red != 2 || links != 0 {
		t.Errorf("%d red tags, %d links", red, links)
	}
}

func TestGoose(t *testing.T) {
	db, err := open(t).DB()
	ok(t, err)
	locker, err := lock.NewPostgresSessionLocker()
	ok(t, err)
	migrations, err := goose.NewProvider(goose.DialectPostgres, db, os.DirFS("migrations"), goose.WithSessionLocker(locker))
	ok(t, err)
	for range 2 {
		for _, want := range []int{2, 0} {
			if done, err := migrations.Up(t.Context()); err != nil || len(done) != want {
				t.Fatalf("up: %v, %v", done, err)
			}
		}
		var note string
		if ok(t, db.QueryRow("SELECT concat_ws(' ', id, body, mood, stars) FROM note").Scan(&note)); note != "1 green tea glad 4.5" {
			t.Error(note)
		}
		_, err = migrations.DownTo(t.Context(), 0)
		ok(t, err)
	}
}

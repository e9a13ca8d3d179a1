package orm

import (
	"errors"
	"testing"

	"gorm.io/driver/sqlite"
	"gorm.io/gorm"
	"gorm.io/gorm/logger"
)

type Author struct {
	gorm.Model
	Name  string `gorm:"uniqueIndex"`
	Posts []Post `gorm:"constraint:OnDelete:CASCADE"`
}

type Post struct {
	ID, AuthorID uint
	Title        string
	Draft        bool
	Tags         []Tag `gorm:"many2many:post_tags;constraint:OnDelete:CASCADE"`
}

type Tag struct {
	Name string `gorm:"primaryKey"`
}

func openGORM(t *testing.T) (ledger, *gorm.DB) {
	l := newLedger(t)
	db, err := gorm.Open(sqlite.New(sqlite.Config{Conn: l.db}), &gorm.Config{TranslateError: true, Logger: logger.Discard})
	l.ok(err)
	l.ok(db.AutoMigrate(&Author{}, &Post{}))
	return l, db
}

func TestGORMAssociations(t *testing.T) {
	l, db := openGORM(t)
	alice := Author{Name: "alice", Posts: []Post{{Title: "Tea", Draft: true, Tags: []Tag{{"green"}, {"hot"}}}, {Title: "Soup", Tags: []Tag{{"hot"}}}}}
	l.signs(1, func() error { return db.Create(&alice).Error })
	var got Author
	l.signs(0, func() error { return db.Preload("Posts.Tags").First(&got).Error })
	if !got.CreatedAt.Equal(alice.CreatedAt) || len(got.Posts) != 2 || !got.Posts[0].Draft || len(got.Posts[0].Tags) != 2 {
		t.Errorf("%+v", got)
	}
	l.signs(1, func() error { return db.Unscoped().Delete(&alice).Error })
	l.has("main", "SELECT count(*) FROM post_tags", "0")
	l.has("main~1", "SELECT count(*) FROM post_tags", "3")
}

func TestGORMTransactions(t *testing.T) {
	l, db := openGORM(t)
	fails := func(db *gorm.DB, row any, want error) {
		err := db.Transaction(func(tx *gorm.DB) error {
			return errors.Join(tx.Create(&Author{Name: "mallory"}).Error, tx.Create(row).Error)
		})
		if !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
	l.signs(1, func() error {
		fails(db, &Post{AuthorID: 99}, gorm.ErrForeignKeyViolated)
		return db.Transaction(func(tx *gorm.DB) error {
			l.ok(tx.Create(&Author{Name: "alice"}).Error)
			fails(tx, &Author{Name: "alice"}, gorm.ErrDuplicatedKey)
			return tx.Create(&Author{Name: "bob"}).Error
		})
	})
	l.has("main", "SELECT group_concat(name) FROM authors", "alice,bob")
}

func TestGORMMigrations(t *testing.T) {
	l, db := openGORM(t)
	l.ok(db.Create(&Author{Posts: []Post{{Title: "Tea"}}}).Error)
	l.signs(0, func() error { return db.AutoMigrate(&Author{}, &Post{}) })
	l.signs(1, func() error { return db.Migrator().DropColumn(&Post{}, "Draft") }) // it copies the table
	l.signs(1, func() error { return db.AutoMigrate(&Post{}) })
	l.has("main", "SELECT title FROM posts WHERE draft IS NULL", "Tea")
}

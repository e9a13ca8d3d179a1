class CreateBlog < ActiveRecord::Migration[6.1]
  def change
    create_table :users, comment: "people" do |t|
      t.string :email, null: false, index: { unique: true }
      t.string :handle, limit: 20, collation: "C"
      t.integer :age
      t.boolean :exclude, default: false
      t.interval :notice, default: "P1D"
      t.timestamps
      t.index "lower(handle)", unique: true, name: "users_handle"
    end
    create_table :posts do |t|
      t.references :user, null: false, foreign_key: true
      t.references :editor, foreign_key: { to_table: :users, on_delete: :nullify }
      t.string :name
      t.integer :score, default: 0
      t.decimal :price, precision: 8, scale: 2
      t.float :weight
      t.jsonb :doc, default: {}
      t.string :tags, array: true, default: []
      t.uuid :token, default: -> { "gen_random_uuid()" }
      t.date :day
      t.binary :image
      t.integer :lock_version, null: false, default: 0
      t.index [:user_id, :day], order: { day: :desc }, where: "day IS NOT NULL"
    end
    create_table :remarks do |t|
      t.references :post, foreign_key: { on_delete: :cascade }
      t.text :body
    end
    create_join_table :posts, :users
  end
end

class ChangeBlog < ActiveRecord::Migration[6.1]
  def change
    rename_table :remarks, :comments
    rename_column :posts, :name, :title
    add_index :posts, :title, unique: true
    rename_index :posts, "index_posts_on_title", "posts_title"
    add_reference :comments, :user, foreign_key: true
    change_column_null :comments, :body, false, ""
    change_column_default :posts, :score, from: 0, to: 1
    change_column_comment :posts, :title, from: nil, to: "headline"
    add_check_constraint :users, "age >= 0", name: "users_age"
    remove_column :posts, :image, :binary
    reversible do |direction|
      direction.up { change_column :posts, :score, :bigint }
      direction.down { change_column :posts, :score, :integer }
    end
  end
end

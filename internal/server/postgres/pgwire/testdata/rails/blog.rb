# This program uses ActiveRecord as a Rails application does, and prints what it sees. Its argument is the address of an empty database.
require "active_record"
require "active_record/fixtures"
require "pg"

address = PG::Connection.conninfo_parse(ARGV[0]).to_h { |option| [option[:keyword], option[:val]] }.compact
ActiveRecord::Base.establish_connection(adapter: "postgresql", database: address["dbname"], **address.symbolize_keys)
ActiveRecord::Migration.verbose = false

class User < ActiveRecord::Base
  attribute :notice, :interval
  has_many :posts
  validates :email, uniqueness: true
  validates :handle, uniqueness: { case_sensitive: false }, allow_nil: true
end

class Post < ActiveRecord::Base
  belongs_to :user
  belongs_to :editor, class_name: "User"
  has_many :comments
end

class Comment < ActiveRecord::Base
  belongs_to :post
  belongs_to :user
end

def db
  ActiveRecord::Base.connection
end

# Prints the result of a step.
def show(title)
  puts "#{title}: #{yield.inspect}"
end

# Prints the error of a step that must fail. Only the first line of the detail is PostgreSQL's.
def refused(title)
  yield
  abort "#{title}: no error"
rescue ActiveRecord::StatementInvalid => e
  fields = [PG::PG_DIAG_MESSAGE_PRIMARY, PG::PG_DIAG_TABLE_NAME, PG::PG_DIAG_COLUMN_NAME, PG::PG_DIAG_CONSTRAINT_NAME]
  detail = e.cause.result.error_field(PG::PG_DIAG_MESSAGE_DETAIL).to_s.lines(chomp: true).first
  show(title) { [e.class, *fields.map { |field| e.cause.result.error_field(field) }, detail] }
end

# The port lists no extensions, and every PostgreSQL has plpgsql.
def dumped_schema
  ActiveRecord::SchemaDumper.dump(db, StringIO.new).string.gsub(/^ *#.*\n|^ *enable_extension "plpgsql"\n|^\n/, "")
end

def load_fixtures
  ActiveRecord::FixtureSet.reset_cache
  ActiveRecord::FixtureSet.create_fixtures("#{__dir__}/fixtures", %w[comments posts users])
end

# Migrations and the schema
migrations = ActiveRecord::MigrationContext.new("#{__dir__}/migrate", db.schema_migration)
migrations.migrate
schema = dumped_schema
puts schema
migrations.migrate(0)
show("tables after the rollback") { db.tables.sort }
eval(schema)
show("the loaded schema is the same") { dumped_schema == schema }

# Fixtures, whose children come before their parents
2.times { load_fixtures }
show("fixtures") { Comment.joins(post: :user).pluck(:id, :body, :title, :email) }
show("the schema is unchanged") { dumped_schema == schema }
alice = User.find_by!(handle: "Alice")
carol = User.create!(email: "carol@example.com", notice: 1.month + 2.days + 90.minutes)
show("the key after the fixtures") { carol.id }

# Validations and constraints
show("validations") { User.create(email: alice.email, handle: "ALICE").errors.full_messages }
refused("unique") { User.new(email: alice.email).save!(validate: false) }
refused("unique expression") { carol.update_column(:handle, "aLICE") }
refused("missing parent") { Post.create!(user: alice, editor_id: 7) }
refused("remaining child") { alice.delete }
refused("not null") { Comment.create!(id: 5, post: Post.first) }
refused("check") { User.create!(id: 5, email: "x", age: -1, created_at: Time.utc(2020), updated_at: Time.utc(2020)) }

# Transactions and locks
User.transaction do
  carol.lock!.update!(age: 30)
  User.transaction(requires_new: true) do
    carol.update!(age: 31)
    raise ActiveRecord::Rollback
  end
  refused("in a savepoint") { User.transaction(requires_new: true) { Post.create!(user: carol, title: "Hello") } }
  Post.lock.first.update!(price: 1.25, weight: 0.1, doc: { a: [1] }, tags: %w[x y], day: Date.new(2020, 2, 1))
end
show("after the transaction") { [carol.reload.age, Post.first.attributes.except("token")] }
User.transaction(isolation: :serializable) { carol.with_lock { carol.increment!(:age) } }

# Bulk writes and intervals
rows = [{ title: "Hello", user_id: carol.id, score: 5 }, { title: "Again", user_id: carol.id, score: 6 }]
show("upsert_all") { Post.upsert_all(rows, unique_by: :title, returning: %w[title score]).rows }
show("insert_all") { Post.insert_all(rows).rows }
show("sums") { User.joins(:posts).group(:email).sum(:score) }
show("intervals") { User.order(:email).map { |user| user.notice.iso8601 } }
show("longer than a week") { User.where("notice > ?", 1.week.iso8601).pluck(:email) }

# The actions of foreign keys work again after the fixtures
Post.find_by!(title: "Hello").delete
show("comments after the cascade") { Comment.count }
db.truncate_tables(*db.tables)
show("users after the truncation") { User.count }

"""Migrates the empty schema at DATABASE_URL with Alembic, reflects it, and uses it. It prints what it sees, and writes to the current folder."""
import datetime
import decimal
import os
import uuid

import sqlalchemy as sa
from alembic import command, config
from sqlalchemy import orm
from sqlalchemy.dialects import postgresql as pg

Base = orm.declarative_base()


class Author(Base):
    __tablename__ = "author"
    __table_args__ = (sa.CheckConstraint("age >= 0", name="born"), {"comment": "who writes"})
    id = sa.Column(sa.Integer, primary_key=True)
    name = sa.Column(sa.String(40), nullable=False, unique=True, comment="in full")
    age = sa.Column(sa.SmallInteger, server_default="18")
    mood = sa.Column(sa.Enum("sad", "glad", "calm", name="mood"), server_default="glad")
    joined = sa.Column(sa.DateTime(timezone=True), server_default=sa.func.now())
    posts = orm.relationship("Post", passive_deletes="all")


class Post(Base):
    __tablename__ = "post"
    id = sa.Column(sa.BigInteger, sa.Identity(), primary_key=True)
    author_id = sa.Column(sa.ForeignKey("author.id", ondelete="CASCADE"), index=True)
    title = sa.Column("Title", sa.Text, server_default="none")
    draft = sa.Column(sa.Boolean, nullable=False, server_default=sa.false())
    price = sa.Column(sa.Numeric(8, 2))
    score = sa.Column(sa.Float)
    day = sa.Column(sa.Date)
    takes = sa.Column(sa.Interval)
    photo = sa.Column(sa.LargeBinary)
    extra = sa.Column(pg.JSONB)
    tags = sa.Column(pg.ARRAY(sa.Text))
    token = sa.Column(pg.UUID(as_uuid=True))


engine = sa.create_engine(os.environ["DATABASE_URL"])
os.makedirs("migrations")
settings = config.Config("alembic.ini", attributes={"engine": engine, "metadata": Base.metadata})
command.init(settings, "migrations")
with open("migrations/env.py", "w") as env:
    env.write("""from alembic import context
given = context.config.attributes
with given["engine"].connect() as connection:
    context.configure(connection, target_metadata=given["metadata"], compare_type=True, compare_server_default=True)
    with context.begin_transaction():
        context.run_migrations()
""")


def no_difference(context, revision, scripts):
    differences = scripts.pop().upgrade_ops.as_diffs()
    assert not differences, differences


def migrate(name):
    command.revision(settings, rev_id=name, autogenerate=True)
    command.upgrade(settings, "head")
    command.revision(settings, autogenerate=True, process_revision_directives=no_difference)
    inspector = sa.inspect(engine)
    print("saw", inspector.get_enums(), sorted(inspector.get_sequence_names()), inspector.get_view_names())
    for table in sorted(inspector.get_table_names()):
        for part in ["columns", "pk_constraint", "foreign_keys", "indexes", "unique_constraints", "check_constraints", "table_comment"]:
            print("saw", table, getattr(inspector, "get_" + part)(table))


migrate("first")
with orm.Session(engine) as session, session.begin():
    session.add(Author(name="alice", posts=[Post(), Post(
        price=decimal.Decimal("1.25"), score=0.1, day=datetime.date(2024, 2, 29), takes=datetime.timedelta(hours=30), photo=b"\0\xff",
        extra={"cups": 2}, tags=["hot", "a b"], token=uuid.UUID(int=7))]))

Author.mail = sa.Column(sa.String(80), nullable=False, server_default="")
Author.__table__.c.name.type = sa.String(60)
Post.__table__.c.author_id.nullable = False
Post.__table__.append_constraint(sa.UniqueConstraint("author_id", "day", name="daily"))
migrate("second")

with orm.Session(engine) as session, session.begin():
    alice = session.query(Author).with_for_update().one()
    alice.age += 1
    print("saw", session.query(Author.age, Author.mood, Author.mail).join(Post).filter(Post.extra["cups"].as_integer() == 2, Post.tags.any("hot")).all())
    print("saw", session.execute(sa.Table("post", sa.MetaData(), autoload_with=engine).select().order_by("id")).all())
    session.delete(alice)
    print("saw", session.query(Post).count())
command.downgrade(settings, "base")
print("saw", sa.inspect(engine).get_table_names())

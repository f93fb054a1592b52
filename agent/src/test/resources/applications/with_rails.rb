# Rails's ActiveRecord. Framework.java describes the arguments and the output.
require "active_record"
require "erb"
require "securerandom"
require "tmpdir"
require "yaml"

$stdout.sync = true
ActiveRecord::Migration.verbose = false
Base = ActiveRecord::Base
class Item < Base; end
class Request < Base; end

class Plan < Base
  attribute :period, :interval
end

MIGRATION = <<~RUBY
  class CountUp < ActiveRecord::Migration[6.1]
    disable_ddl_transaction!
    def up
      sleep 2
      execute "UPDATE counter SET n = n + 1"
    end
  end
RUBY

def say(line) = print("#{line.split.join(" ")}\n")

def connect(**options) = Base.establish_connection(adapter: "postgresql", database: ENV["PGDATABASE"], **options)

def connect_as_in(database_yml)
  Base.configurations = YAML.safe_load(ERB.new(File.read(database_yml)).result)
  Base.establish_connection(:production)
end

def check(name, wanted, **options)
  connect(**options)
  got = yield Base.connection
  say "#{got == wanted ? "right" : "wrong"} #{name}: #{got.inspect}"
rescue StandardError => e
  say "error #{name}: #{e.message}"
end

# Returns how often the migration ran.
def with_migration(db)
  db.execute("DROP TABLE IF EXISTS schema_migrations; UPDATE counter SET n = 0")
  Dir.mktmpdir do |directory|
    File.write("#{directory}/1_count_up.rb", MIGRATION)
    yield ActiveRecord::MigrationContext.new(directory, *(ActiveRecord::VERSION::MAJOR < 7 ? [ActiveRecord::SchemaMigration] : []))
  end
  Base.connection.select_value("SELECT n FROM counter")
end

def migrate_from_two_servers(migrations)
  2.times do
    fork do
      migrations.migrate
    ensure
      exit! # Rails refuses one of them, and the counter shows whether it did.
    end
    sleep 1
  end
  Process.waitall
end

def keep_writing
  loop do
    sleep rand(0.1..0.3)
    say "committed #{Base.connection_pool.with_connection { Request.create!(id: SecureRandom.uuid).id }}"
  rescue StandardError => e
    say "error #{e.class}: #{e.message}"
  end
end

if ARGV[0] == "check"
  check("queries", ["a"] * 8) { Array.new(8) { Item.find(Item.create!(name: "a").id).name } }
  check("an interval", 3.days) { Plan.take.period }
  check("schema_search_path", "tenant", schema_search_path: "tenant,public", &:current_schema)
  check("variables", "50s", variables: { statement_timeout: 50_000 }) { |db| db.select_value("SHOW statement_timeout") }
  check("a migration", 1) { |db| with_migration(db, &:migrate) }
  check("a migration from two servers", 1) { |db| with_migration(db) { |migrations| migrate_from_two_servers(migrations) } }
else
  ENV["SNIPPET"] ? connect_as_in(ENV["SNIPPET"]) : connect
  Base.connection_pool.with_connection { Request.new }
  Array.new(ARGV[1].to_i) { Thread.new { keep_writing } }.each(&:join)
end

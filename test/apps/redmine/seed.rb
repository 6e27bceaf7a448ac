# Creates the tables, and a private project with one member.
ActiveRecord::Tasks::DatabaseTasks.migrate
ActiveRecord::Base.descendants.each(&:reset_column_information)
Redmine::DefaultData::Loader.load('en')
Setting.notified_events = []

user = User.new(firstname: 'Ann', lastname: 'Archer', mail: ENV['EMAIL'])
user.login = ENV['LOGIN']
user.password = ENV['PASSWORD']
user.save!
project = Project.create!(name: 'House', identifier: 'house', is_public: false)
Member.create!(project: project, principal: user, roles: [Role.find_by(name: 'Manager')])

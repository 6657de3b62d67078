note_folder: /srv/app

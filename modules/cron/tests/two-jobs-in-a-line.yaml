config: {files: {report: ["@daily app echo one\n@daily root echo two"]}}
fails: does not match its pattern

app_tools: [fleet-tool, "{{ app_library }}"]
app_library: fleet-lib
app_log: "{{ app_level }}.log"
